import { startEmbedded } from '@coracle/embedded'
import { database } from '@coracle/tables'
import cookie from '@fastify/cookie'
import session from '@fastify/session'
import fastify from 'fastify'
import { sessions, sessionStore } from './session-store.mts'

declare module 'fastify' {
  interface Session {
    user?: string
  }
}

const server = await startEmbedded({ location: './data' })
const db = database(server.client, {
  prefix: 'web/',
  tables: { sessions },
})

const app = fastify()
app.register(cookie)
app.register(session, {
  store: sessionStore(db),
  secret: 'replace with the output of: openssl rand -hex 32',
  cookie: { maxAge: 3_600_000, secure: 'auto' },
  saveUninitialized: false,
})
app.get('/login', async (request) => (request.session.user = 'ada'))
app.get('/me', async (request) => request.session.user ?? 'nobody')
app.get('/logout', async (request) => request.session.destroy())

// Simulate a browser.
const login = await app.inject('/login')
const headers = { cookie: String(login.headers['set-cookie']) }
const visit = async (url: string) => (await app.inject({ url, headers })).body
console.log(await visit('/me')) // ada
await visit('/logout')
console.log(await visit('/me')) // nobody

await app.close()
await db.close()
await server.close()
