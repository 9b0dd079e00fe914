/** A form beside the page that it belongs to, at an address of its own: `?form=add`. */

import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { address, changeQuery } from '../../state/address-bar.ts'
import { hashOf } from '../../text/address.ts'
import { Icon } from '../icon.tsx'
import { Name } from '../name.tsx'

export function openForm(): string | undefined {
  return address.value.query['form']
}

export function formHref(form: string): string {
  const { path, query } = address.value
  return hashOf(path, { ...query, form })
}

export function closeForm(): void {
  changeQuery({ form: undefined, of: undefined }, true)
}

interface PanelProps {
  readonly title: string
  readonly children: ComponentChildren
  /** Of the address, which opens it; `form` unless said otherwise. */
  readonly parameter?: string
}

/** The way to a form, as a button. */
export function FormLink({
  form,
  children,
}: {
  readonly form: string
  readonly children: ComponentChildren
}): JSX.Element {
  return (
    <a class="button" href={formHref(form)} aria-current={openForm() === form ? 'true' : undefined}>
      {children}
    </a>
  )
}

export function Panel({ title, children, parameter }: PanelProps): JSX.Element {
  const close = parameter === undefined ? closeForm : () => changeQuery({ [parameter]: undefined }, true)
  const panel = useRef<HTMLElement>(null)
  // At once: a frame later somebody may be in another field, and what is typed would go to the first.
  useLayoutEffect(() => {
    const before = document.activeElement
    const field = panel.current?.querySelector<HTMLElement>('input:not([type="hidden"]), select, textarea')
    // Where there is no field, it is on “Close”: Esc works, and a second Enter sets nothing off.
    const first = field ?? panel.current?.querySelector('button')
    first?.focus()
    return () => {
      if (before instanceof HTMLElement && before.isConnected) before.focus()
    }
  }, [])
  useLayoutEffect(() => {
    // What had the focus may have gone: a form has given way to its result.
    const press = ({ key, target }: KeyboardEvent): void => {
      if (key === 'Escape' && target === document.body && document.querySelector('dialog[open]') === null) close()
    }
    document.addEventListener('keydown', press)
    return () => document.removeEventListener('keydown', press)
  }, [parameter])
  return (
    <aside
      ref={panel}
      class="panel"
      aria-label={title}
      onKeyDown={(event) => {
        if (event.key === 'Escape' && !event.defaultPrevented) close()
      }}
    >
      <header>
        <h2>
          <Name text={title} />
        </h2>
        <button type="button" class="plain" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </aside>
  )
}
