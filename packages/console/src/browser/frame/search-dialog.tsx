/**
 * The search dialog (Ctrl-K or `/`). It finds objects, pages and actions; `purge orders` opens the purge confirmation.
 */

import { signal } from '@preact/signals'
import type { FoundObject } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { confirmQueueAction } from '../pages/queues/queue-confirmations.ts'
import { Icon } from '../parts/icon.tsx'
import { Name } from '../parts/name.tsx'
import { go } from '../state/address-bar.ts'
import { callApi } from '../state/api.ts'
import { mayAccess } from '../state/permissions.ts'
import { theme } from '../state/settings.ts'
import { hashOf } from '../text/address.ts'
import { addressOfObject } from '../text/similar-names.ts'
import { menu } from './menu.ts'

interface Entry {
  readonly kind: string
  readonly title: string
  readonly keywords?: string | undefined
  readonly run: () => void
}

export const isSearchOpen = signal(false)
const TYPING_MS = 120

export function SearchDialog(): JSX.Element | null {
  return isSearchOpen.value ? <Open /> : null
}

function Open(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const [objects, setObjects] = useState<readonly FoundObject[]>([])
  const [at, setAt] = useState(0)
  useLayoutEffect(() => dialog.current?.showModal(), []) // A layout effect, so that the dialog receives the next keystroke.
  const { action, name } = parseCommand(text)
  useEffect(() => {
    const timer = setTimeout(() => {
      if (name === '') setObjects([])
      else
        void callApi<readonly FoundObject[]>('api/search', { query: { q: name.slice(0, 255) } }).then(setObjects, () =>
          setObjects([]),
        )
    }, TYPING_MS)
    return () => clearTimeout(timer)
  }, [text])
  const entries = [...actions(text), ...objects.flatMap((object) => entryOf(object, action))]
  const close = (): void => {
    isSearchOpen.value = false
  }
  const choose = (entry: Entry | undefined): void => {
    if (entry === undefined) return
    close()
    entry.run()
  }
  const press = (event: KeyboardEvent): void => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0
    if (step !== 0) {
      event.preventDefault()
      setAt((at + step + entries.length) % Math.max(1, entries.length))
    } else if (event.key === 'Enter') {
      event.preventDefault()
      choose(entries[at])
    }
  }
  return (
    <dialog ref={dialog} class="finder" aria-label="Search" onClose={close}>
      <label class="filter">
        <span class="unseen">Search queues, exchanges, users and pages</span>
        <Icon name="search" />
        <input
          role="combobox"
          aria-expanded={entries.length > 0}
          aria-controls="found"
          aria-activedescendant={entries.length > 0 ? `found-${at}` : undefined}
          placeholder="Search queues, exchanges, users and pages"
          value={text}
          onKeyDown={press}
          onInput={({ currentTarget }) => {
            setText(currentTarget.value)
            setAt(0)
          }}
        />
      </label>
      <div id="found" role="listbox" aria-label="Results" class="found">
        {entries.map((entry, index) => (
          // biome-ignore lint/a11y/useKeyWithClickEvents: the search field handles the keyboard.
          <div
            key={`${entry.kind} ${entry.title}`}
            id={`found-${index}`}
            role="option"
            tabIndex={-1}
            aria-selected={index === at}
            onClick={() => choose(entry)}
          >
            <Name text={entry.title} /> <span class="quiet">{entry.kind}</span>
          </div>
        ))}
      </div>
      {text !== '' && entries.length === 0 ? (
        <p class="quiet">
          {action === undefined ? 'No matches.' : `No matching queue that you are permitted to ${action}.`}
        </p>
      ) : null}
    </dialog>
  )
}

type QueueAction = 'purge' | 'delete'

/** Splits a command such as `purge orders` into the action and the name to search for. */
function parseCommand(text: string): { readonly action: QueueAction | undefined; readonly name: string } {
  const [, verb, rest] = /^\s*(purge|delete)\s+(.*)$/i.exec(text) ?? []
  if (verb === undefined) return { action: undefined, name: text.trim() }
  return { action: verb.toLowerCase() === 'purge' ? 'purge' : 'delete', name: rest?.trim() ?? '' }
}

function entryOf(object: FoundObject, action: QueueAction | undefined): readonly Entry[] {
  const { kind, vhost, name } = object
  if (action !== undefined) {
    if (kind !== 'queue' || vhost === null) return []
    if (!mayAccess(action === 'purge' ? 'read' : 'configure', vhost)) return []
    const verb = action === 'purge' ? 'Purge' : 'Delete'
    return [
      { kind: `queue in ${vhost}`, title: `${verb} ${name}`, run: () => confirmQueueAction(verb, { vhost, name }) },
    ]
  }
  const title = name === '' ? '(default)' : name
  return [{ kind: vhost === null ? kind : `${kind} in ${vhost}`, title, run: () => go(addressOfObject(object)) }]
}

function actions(text: string): readonly Entry[] {
  const pages = menu()
    .flat()
    .map(
      ({ to, title, keywords }): Entry => ({
        kind: 'page',
        title,
        keywords,
        run: () => go(to === '' ? '#/' : hashOf([to])),
      }),
    )
  const additions: readonly Entry[] = [
    { kind: 'action', title: 'Add a queue', run: () => go(hashOf(['queues'], { form: 'add' })) },
    { kind: 'action', title: 'Add an exchange', run: () => go(hashOf(['exchanges'], { form: 'add' })) },
  ]
  const others: readonly Entry[] = [
    ...(mayAccess('configure') ? additions : []),
    ...(['light', 'dark'] as const).map((name) => ({
      kind: 'action',
      title: `Theme: ${name}`,
      run: () => {
        theme.value = name
      },
    })),
  ]
  const wanted = text.trim().toLowerCase()
  return [...pages, ...others]
    .filter(({ title, keywords = '' }) => `${title} ${keywords}`.toLowerCase().includes(wanted))
    .slice(0, wanted === '' ? 8 : 5)
}
