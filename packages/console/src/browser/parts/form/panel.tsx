/** A side panel opened by a query parameter, such as `?form=add`. */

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
  /** The query parameter that opens the panel. Default: `form`. */
  readonly parameter?: string
}

/** A button that opens a form. */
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
  // A layout effect: a frame later, the user may already be typing in another field.
  useLayoutEffect(() => {
    const before = document.activeElement
    const field = panel.current?.querySelector<HTMLElement>('input:not([type="hidden"]), select, textarea')
    // Without a field, “Close” gets the focus, so that Esc works and a repeated Enter submits nothing.
    const first = field ?? panel.current?.querySelector('button')
    first?.focus()
    return () => {
      if (before instanceof HTMLElement && before.isConnected) before.focus()
    }
  }, [])
  useLayoutEffect(() => {
    // The focus falls back to the body when a result replaces the form.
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
