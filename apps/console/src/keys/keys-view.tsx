import { useEffect, useRef } from 'preact/hooks'
import { isPaused, useChanges } from '../data/changes.ts'
import { isWatching, outdatedQueries } from '../data/keep-current.ts'
import { hrefOf, route, shownRange, typedRoute, typeRoute } from '../data/route.ts'
import { WriteButton } from '../parts/dialog.tsx'
import { Icon } from '../parts/icon.tsx'
import { Heading } from '../parts/layout.tsx'
import { WriteScope } from '../parts/write-scope.tsx'
import { Editor } from './editor.tsx'
import { KeyPane } from './key-pane.tsx'
import { PrefixPane } from './prefix-pane.tsx'
import { Tree } from './tree.tsx'

export function KeysView() {
  const { search = '', key, prefix = key?.replace(/[^/]*$/, '') ?? search } = route.value
  useChanges({ prefix: search, range: shownRange(), listed: prefix })
  return (
    <>
      <Heading title="Keys" about="Values, history and live changes">
        {isWatching.value && outdatedQueries.value === 0 && <span class="badge ok">Live</span>}
        <button onClick={() => (isPaused.value = !isPaused.value)}>
          {isPaused.value ? 'Resume' : 'Pause'}
        </button>
        <WriteScope prefix="">
          <WriteButton kind="primary" dialog={<Editor name={prefix} />}>
            <Icon name="plus" />
            New key
          </WriteButton>
        </WriteScope>
      </Heading>
      <div class={key ? 'browser has-key' : 'browser'}>
        <div class="card">
          <Search />
          <Tree search={search} />
        </div>
        {key ? (
          <WriteScope name={key}>
            <KeyPane key={key} name={key} />
          </WriteScope>
        ) : (
          <WriteScope prefix={prefix}>
            <PrefixPane prefix={prefix} />
          </WriteScope>
        )}
      </div>
    </>
  )
}

function Search() {
  const input = useRef<HTMLInputElement>(null)
  const { search = '' } = typedRoute.value
  useEffect(() => {
    const focus = (event: KeyboardEvent): void => {
      if (event.key !== '/' || (event.target as Element).closest('input[type=search], dialog'))
        return
      event.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', focus)
    return () => removeEventListener('keydown', focus)
  }, [])
  return (
    <div class="search">
      <input
        ref={input}
        type="search"
        aria-label="Search by prefix"
        placeholder="Search by prefix"
        spellcheck={false}
        autocapitalize="off"
        value={search}
        onInput={({ currentTarget }) =>
          typeRoute(hrefOf('keys', { ...shownRange(), search: currentTarget.value }))
        }
      />
      {search === '' && <kbd aria-hidden="true">/</kbd>}
    </div>
  )
}
