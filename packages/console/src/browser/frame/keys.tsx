/** Global keyboard shortcuts and the dialog that lists them. */
import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { go } from '../state/address-bar.ts'
import { hashOf } from '../text/address.ts'
import { isSearchOpen } from './search-dialog.tsx'

const isListed = signal(false)

/** The pages opened by `g` followed by a letter. */
const PLACES: Readonly<Record<string, readonly [title: string, to: string]>> = {
  o: ['Overview', ''],
  q: ['Queues', 'queues'],
  e: ['Exchanges', 'exchanges'],
  c: ['Connections', 'connections'],
  n: ['Cluster', 'cluster'],
  p: ['Policies', 'policies'],
}
const KEYS: readonly (readonly [key: string, does: string])[] = [
  ['/ or Ctrl-K', 'Search'],
  ...Object.entries(PLACES).map(([key, [title]]) => [`g ${key}`, title] as const),
  ['↑ ↓ Enter', 'Move through a list and open a row'],
  ['Esc', 'Close a form or dialog'],
  ['?', 'Show keyboard shortcuts'],
]
const TOGETHER_MS = 1_000

export function Keys(): JSX.Element | null {
  const wentAtMs = useRef(Number.NEGATIVE_INFINITY)
  useEffect(() => {
    const press = (event: KeyboardEvent): void => {
      if (event.key === 'Escape') closeMenus()
      const isSearch = event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey)
      if (!isSearch && (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target))) return
      const place = event.timeStamp - wentAtMs.current < TOGETHER_MS ? PLACES[event.key] : undefined
      if (isSearch || event.key === '/') isSearchOpen.value = true
      else if (event.key === '?') isListed.value = true
      else if (place !== undefined) go(place[1] === '' ? '#/' : hashOf([place[1]]))
      else if (event.key === 'g') {
        wentAtMs.current = event.timeStamp
        return
      } else if (!moveInTable(event)) return
      event.preventDefault()
    }
    document.addEventListener('keydown', press)
    return () => document.removeEventListener('keydown', press)
  }, [])
  return isListed.value ? <KeyList /> : null
}

/** Closes the “Columns” and preferences menus. */
function closeMenus(): void {
  for (const menu of document.querySelectorAll<HTMLDetailsElement>('details.menu[open]')) {
    menu.open = false
    menu.querySelector('summary')?.focus()
  }
}

function isTyping(target: EventTarget | null): boolean {
  return target instanceof Element && target.closest('input, textarea, select, dialog') !== null
}

/** Moves the focus to the link in the next or previous row. Returns whether it moved. */
function moveInTable(event: KeyboardEvent): boolean {
  const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0
  if (step === 0) return false
  const links = [...document.querySelectorAll<HTMLElement>('main table.list tbody th a')]
  const { activeElement } = document
  const at = activeElement instanceof HTMLElement ? links.indexOf(activeElement) : -1
  const isFree = activeElement === document.body || activeElement?.id === 'main'
  if (at < 0 && !isFree) return false
  const next = links[at < 0 ? 0 : at + step]
  next?.focus()
  return next !== undefined
}

function KeyList(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  return (
    <dialog ref={dialog} aria-label="Keyboard shortcuts" onClose={() => (isListed.value = false)}>
      <h2>Keyboard shortcuts</h2>
      <dl class="facts keys">
        {KEYS.map(([key, does]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
      <form method="dialog" class="actions">
        <button type="submit">Close</button>
      </form>
    </dialog>
  )
}
