import { callbackify } from 'node:util'
import { type OpenDatabase, table } from '@coracle/tables'

type Session = { cookie: { expires?: Date | null | undefined } }
type Row = { data: any; expiresAt: number }

export const sessions = table<Row>({ expiresAt: 'expiresAt' })

const DAY_MS = 86_400_000
const toExpiry = ({ cookie }: Session) =>
  cookie.expires ? cookie.expires.getTime() : Date.now() + DAY_MS
// Rows cannot contain Date objects, so convert the session to JSON.
const toRow = (session: Session) => ({
  data: JSON.parse(JSON.stringify(session)),
  expiresAt: toExpiry(session),
})
const logError = (error: unknown) => {
  if (error) console.error(error)
}

export function sessionStore(db: OpenDatabase<{ sessions: typeof sessions }>) {
  const destroy = callbackify((id: string) =>
    db.transaction(({ sessions }) => sessions.delete(id)),
  )
  return {
    get: callbackify<string, Row['data']>((id) =>
      db.read(async ({ sessions }) => (await sessions.get(id))?.data),
    ),
    set: callbackify((id: string, session: Session) =>
      db.transaction(({ sessions }) => sessions.put(id, toRow(session))),
    ),
    destroy: (id: string, done = logError) => destroy(id, done),
    // Express calls this to extend an unmodified session.
    touch: callbackify((id: string, session: Session) =>
      db.transaction(async ({ sessions }) => {
        const row = await sessions.get(id)
        if (row) sessions.put(id, { ...row, expiresAt: toExpiry(session) })
      }),
    ),
    // Fastify calls this to avoid saving a destroyed or replaced session.
    compareAndSet: callbackify(
      (id: string, generation: string, session: Session) =>
        db.transaction(async ({ sessions }) => {
          const row = await sessions.get(id)
          const current = row?.data.__fastifySessionMetadata?.generation ?? id
          if (!row || current !== generation)
            throw Object.assign(new Error('session not found'), {
              code: 'ENOENT',
            })
          sessions.put(id, toRow(session))
        }),
    ),
  }
}
