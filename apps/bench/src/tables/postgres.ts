/**
 * Runs Postgres with the same durability as a three-member cluster: commits are flushed on the
 * primary and on one of two standbys.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, chmodSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { freeAddresses } from '@coracle/tooling-test-support'
import { DatabaseError, Pool, type PoolClient, type QueryResult } from 'pg'
import { OWNERS, PADDING, ROWS, type Shop } from './calls.ts'

const DEBIAN = '/usr/lib/postgresql'
const CONNECTIONS = 32

export interface Postgres extends AsyncDisposable {
  readonly version: string
  /** Runs each transfer as an interactive serializable transaction. */
  readonly shop: Shop
  /**
   * Runs each transfer as a single statement, which is possible when no application logic is
   * involved.
   */
  readonly terseShop: Shop
}

/** Returns the Postgres binary directory, or null if Postgres is not installed. */
export function findPostgres(): string | null {
  const newest = existsSync(DEBIAN) ? Math.max(...readdirSync(DEBIAN).map(Number)) : null
  return process.env['PG_BIN'] ?? (newest === null ? null : join(DEBIAN, `${newest}`, 'bin'))
}

export async function startPostgres(programs: string): Promise<Postgres> {
  // Use /tmp, because the `postgres` user cannot access the scratch directory.
  const top = mkdtempSync('/tmp/coracle-postgres-')
  chmodSync(top, 0o777)
  const run = (name: string, ...args: string[]): void => {
    const asUser = process.getuid?.() === 0 ? ['runuser', '-u', 'postgres', '--'] : []
    const [program = '', ...rest] = [...asUser, join(programs, name), ...args]
    execFileSync(program, rest, { cwd: top, stdio: ['ignore', 'ignore', 'inherit'] })
  }
  const started: string[] = []
  const stop = (): void => {
    for (const data of started.splice(0)) run('pg_ctl', '-D', data, '-m', 'immediate', 'stop')
    rmSync(top, { recursive: true, force: true })
  }
  process.once('exit', stop)
  const ports = (await freeAddresses(3)).map((address) => address.replace(/.*:/, ''))
  const primary = ['-h', '127.0.0.1', '-p', `${ports[0]}`, '-U', 'postgres']
  for (const [at, port] of ports.entries()) {
    const data = join(top, port)
    if (at > 0) run('pg_basebackup', ...primary, '-D', data, '-R', '-c', 'fast')
    else {
      run('initdb', '-D', data, '-A', 'trust', '-U', 'postgres')
      appendFileSync(join(data, 'postgresql.conf'), "synchronous_standby_names = 'ANY 1 (*)'\n")
    }
    const options = `-h 127.0.0.1 -p ${port} -k ${top}`
    run('pg_ctl', '-D', data, '-o', options, '-l', `${data}.log`, '-w', 'start')
    started.push(data)
  }
  const connection = { host: '127.0.0.1', port: Number(ports[0]), user: 'postgres' }
  const pool = new Pool({ ...connection, max: CONNECTIONS, idleTimeoutMillis: 0 })
  await pool.query(SCHEMA)
  const { rows } = await pool.query<{ server_version: string }>('show server_version')
  const shop = toShop(pool)
  return {
    version: rows[0]?.server_version.replace(/ .*/, '') ?? '',
    shop,
    terseShop: { ...shop, transfer: (from, to) => retry(() => ask(pool, 'move', from, to)) },
    async [Symbol.asyncDispose]() {
      await pool.end()
      stop()
    },
  }
}

const SCHEMA = `
  create table accounts (id text primary key, sum int, owner int, pad text);
  create index on accounts (owner);
  create table orders (id text primary key, buyer int, code int unique, pad text);
  create index on orders (buyer);
  insert into accounts select 'a' || k, 100, k % ${OWNERS}, '${PADDING}' from generate_series(0, ${ROWS - 1}) k;
  analyze`

const STATEMENTS = {
  get: 'select * from accounts where id = $1',
  list: 'select * from accounts where owner = $1',
  both: 'select * from accounts where id in ($1, $2) order by id',
  set: 'update accounts set sum = $2 where id = $1',
  move: 'update accounts set sum = sum + case id when $1 then -1 else 1 end where id in ($1, $2)',
  insertOne: `insert into orders values ('o' || $1::int, $1::int % 997, $1::int, $2)`,
  insert: `insert into orders select 'o' || id, id % 997, id, $2 from unnest($1::int[]) id`,
}

function toShop(pool: Pool): Shop {
  return {
    get: (key) => ask(pool, 'get', key),
    list: (owner) => ask(pool, 'list', owner),
    transfer: (from, to) => retry(() => transfer(pool, from, to)),
    insert: (ids) =>
      ids.length === 1
        ? ask(pool, 'insertOne', ids[0], PADDING)
        : ask(pool, 'insert', ids, PADDING),
  }
}

async function transfer(pool: Pool, from: string, to: string): Promise<void> {
  const client = await pool.connect()
  try {
    await client.query('begin isolation level serializable')
    for (const { id, sum } of (await ask(client, 'both', from, to)).rows)
      await ask(client, 'set', id, sum + (id === from ? -1 : 1))
    await client.query('commit')
  } catch (error) {
    await client.query('rollback')
    throw error
  } finally {
    client.release()
  }
}

/** Runs a named statement, which is prepared once per connection. */
function ask(
  on: Pool | PoolClient,
  name: keyof typeof STATEMENTS,
  ...values: unknown[]
): Promise<QueryResult<{ id: string; sum: number }>> {
  return on.query({ name, text: STATEMENTS[name], values })
}

/** Retries on serialization failures and deadlocks (SQLSTATE class 40). */
async function retry(transact: () => Promise<unknown>): Promise<unknown> {
  for (;;)
    try {
      return await transact()
    } catch (error) {
      if (!(error instanceof DatabaseError && error.code?.startsWith('40'))) throw error
    }
}
