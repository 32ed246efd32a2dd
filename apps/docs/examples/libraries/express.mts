import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { startEmbedded } from '@coracle/embedded'
import { database } from '@coracle/tables'
import express from 'express'
import session from 'express-session'
import { sessions, sessionStore } from './session-store.mts'

declare module 'express-session' {
  interface SessionData {
    user: string
  }
}

const server = await startEmbedded({ location: './data' })
const db = database(server.client, {
  prefix: 'web/',
  tables: { sessions },
})

const store = sessionStore(db)
class TableStore extends session.Store {
  get = store.get
  set = store.set
  destroy = store.destroy
  touch(id: string, data: session.SessionData, done = () => {}) {
    store.touch(id, data, done)
  }
}

const app = express()
app.use(
  session({
    store: new TableStore(),
    secret: 'replace with the output of: openssl rand -hex 32',
    cookie: { maxAge: 3_600_000, secure: 'auto' },
    resave: false,
    saveUninitialized: false,
  }),
)
app.get('/login', (request, response) =>
  response.send((request.session.user = 'ada')),
)
app.get('/me', (request, response) =>
  response.send(request.session.user ?? 'nobody'),
)
app.get('/logout', (request, response, next) =>
  request.session.destroy((error) => (error ? next(error) : response.end())),
)
const web = app.listen(0, '127.0.0.1')
await once(web, 'listening')

// Simulate a browser.
const url = `http://127.0.0.1:${(web.address() as AddressInfo).port}`
const login = await fetch(`${url}/login`)
await login.text()
const headers = { cookie: login.headers.get('set-cookie') ?? '' }
const visit = async (path: string) =>
  (await fetch(url + path, { headers })).text()
console.log(await visit('/me')) // ada
await visit('/logout')
console.log(await visit('/me')) // nobody

web.close()
await db.close()
await server.close()
