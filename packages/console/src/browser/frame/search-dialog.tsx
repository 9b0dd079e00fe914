/**
 * The search dialog (Ctrl-K or `/`). It finds objects, pages and actions, and offers to find a message by the text.
 * `purge orders` opens the purge confirmation.
 */

import { signal } from '@preact/signals'
import type { FoundObject } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { confirmQueueAction } from '../pages/queues/queue-confirmations.ts'
import { Icon } from '../parts/icon.tsx'
import { Name } from '../parts/name.tsx'
import { address, go } from '../state/address-bar.ts'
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
  const [at, setAt] = useState(0)
  useLayoutEffect(() => dialog.current?.showModal(), []) // A layout effect, so that the dialog receives the next keystroke.
  const { action, name } = parseCommand(text)
  const { objects, isCurrent } = useObjects(name)
  const matches = [...actions(text), ...objects.flatMap((object) => entryOf(object, action))]
  // These entries wait for the objects, so that a quick Enter after the name of a queue starts no search for a message.
  const entries = [...matches, ...(isCurrent && action === undefined ? messageSearches(name) : [])]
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
        <span class="unseen">Search queues, exchanges, users, pages and message IDs</span>
        <Icon name="search" />
        <input
          role="combobox"
          aria-expanded={entries.length > 0}
          aria-controls="found"
          aria-activedescendant={entries.length > 0 ? `found-${at}` : undefined}
          placeholder="Search queues, exchanges, users, pages and message IDs"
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
      {text !== '' && matches.length === 0 ? (
        <p class="quiet">
          {action === undefined ? 'No matches.' : `No matching queue that you are permitted to ${action}.`}
        </p>
      ) : null}
    </dialog>
  )
}

/** Keeps the objects of an earlier name until the node has answered for this one. */
function useObjects(name: string): { readonly objects: readonly FoundObject[]; readonly isCurrent: boolean } {
  const [answer, setAnswer] = useState<{ name: string; objects: readonly FoundObject[] }>({ name: '', objects: [] })
  useEffect(() => {
    let isWanted = true
    const show = (objects: readonly FoundObject[]): void => {
      if (isWanted) setAnswer({ name, objects })
    }
    const timer = setTimeout(() => {
      if (name === '') show([])
      else
        void callApi<readonly FoundObject[]>('api/search', { query: { q: name.slice(0, 255) } }).then(show, () =>
          show([]),
        )
    }, TYPING_MS)
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [name])
  return { objects: answer.objects, isCurrent: answer.name === name }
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

function messageSearches(text: string): readonly Entry[] {
  const entry = (field: string, title: string): Entry => ({
    kind: 'message',
    title: `Find by ${title}`,
    run: () => go(hashOf(['find-message'], { vhost: vhostOfPage(), [field]: text })),
  })
  if (text === '') return []
  const byId = [entry('message_id', 'message ID'), entry('correlation_id', 'correlation ID')]
  return text.includes('=') ? [entry('header', 'header'), ...byId] : byId
}

function vhostOfPage(): string | undefined {
  const { path, query } = address.value
  return path.length === 3 ? path[1] : query['vhost']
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
    { kind: 'page', title: 'Find a message', run: () => go(hashOf(['find-message'], { vhost: vhostOfPage() })) },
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
