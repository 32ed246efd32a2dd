/** Fetches data from the server and keeps it up to date. */
import { useEffect, useState } from 'preact/hooks'
import type { Operation, RequestOf, ResponseOf } from '../api.ts'
import { isWatching, keepCurrent, type Query, type QueryOptions } from './keep-current.ts'
import { request } from './request.ts'
import { login } from './session.ts'

export function useQuery<Name extends Operation>(
  name: Name,
  body: RequestOf<Name>,
  options: QueryOptions = {},
): Query<ResponseOf<Name>> {
  const id = JSON.stringify([name, body, login.value?.user])
  const [state, setState] = useState<Query<ResponseOf<Name>> & { id?: string }>({})
  useEffect(
    () =>
      keepCurrent(
        (signal) => {
          // The read and the watch can be served by different members.
          const isLinearizable = options.below !== undefined && isWatching.peek()
          return request(name, isLinearizable ? { ...body, isLinearizable } : body, signal)
        },
        options,
        (query) => setState({ ...query, id }),
      ),
    [id, login.value],
  )
  return state.id === id ? state : {}
}
