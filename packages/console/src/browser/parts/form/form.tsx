/** Forms and the side panel that they open in. */

import type { Problem } from '@warren/operations/types'
import { type ComponentChildren, Fragment, type JSX } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { address, changeQuery, watchPage } from '../../state/address-bar.ts'
import { callApi, problemsOf } from '../../state/api.ts'
import { refreshAll } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { type ApiRequest, hasCredentials, shellLine } from '../../text/shell.ts'
import { CommandLines, ownCurlLine } from '../command-lines.tsx'
import { confirmAction, type Question, submitChecked } from '../confirmation.tsx'
import { Icon } from '../icon.tsx'
import { Name } from '../name.tsx'
import { Notice } from '../notice.tsx'
import { usePageVhost } from '../page-head.tsx'
import { FormProblems } from './field-problems.tsx'

interface FormProps {
  /** The label of the submit button. */
  readonly action: string
  readonly request: ApiRequest
  /** Sent after `request` has succeeded. */
  readonly next?: ApiRequest | undefined
  /** A validation error. The button stays enabled and shows the error when pressed. */
  readonly problem?: Problem | string | undefined
  /** The arguments of the equivalent `ctl` command, if there is one. */
  readonly ctl?: readonly string[] | undefined
  /** Further `ctl` commands. */
  readonly nextCtl?: readonly (readonly string[])[]
  /** If `request` and `next` have dry runs: the dialog that shows their effects, unless they are harmless. */
  readonly effectsDialog?: Question | undefined
  /** Called on submit. Returns a fixed question to ask first, if any. */
  readonly confirmation?: (() => Question | undefined | Promise<Question | undefined>) | undefined
  /** Called whenever the button is pressed, before any request. */
  readonly onSubmit?: () => void
  /** Default: closes the form. It is skipped if the user has closed the form or opened another meanwhile. */
  readonly onDone?: (answer: unknown) => void
  readonly children: ComponentChildren
}

/** A form that sends API requests, shows errors, and lists the equivalent commands. */
export function Form({
  action,
  request,
  next,
  problem,
  ctl,
  nextCtl = [],
  effectsDialog,
  confirmation,
  onSubmit,
  onDone = closeForm,
  children,
}: FormProps): JSX.Element {
  const { shown, error, setProblems } = useProblems()
  const [isBusy, setBusy] = useState(false)
  const vhost = usePageVhost()
  /** Sends the request, or leaves that to the confirmation dialog. */
  const begin = async (): Promise<void> => {
    const isStillOpen = watchPage('form', 'of')
    const finish = (answer: unknown): void => {
      if (isStillOpen()) onDone(answer)
      refreshAll()
    }
    const warning = await confirmation?.()
    if (effectsDialog !== undefined) {
      const question = { vhost, ...effectsDialog }
      const after = (answer: unknown) =>
        next === undefined ? finish(answer) : submitChecked(next, question, () => finish(answer))
      await submitChecked(request, { ...question, ...warning, isAlwaysAsked: warning !== undefined }, after)
      return
    }

    const run = async (): Promise<void> => {
      const answer = await send(request)
      if (next !== undefined) await send(next)
      finish(answer)
    }
    if (warning === undefined) await run()
    else confirmAction({ vhost, ...warning, steps: [{ name: action, run }] })
  }
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    if (isBusy) return
    onSubmit?.()
    if (problem !== undefined) {
      setProblems([typeof problem === 'string' ? { text: problem } : problem])
      return
    }
    setProblems(NO_PROBLEMS)
    setBusy(true)
    try {
      await begin()
    } catch (failure) {
      setProblems(problemsOf(failure))
    }
    setBusy(false)
  }
  return (
    <form class="form" onSubmit={(event) => void submit(event)} onInput={() => setProblems(NO_PROBLEMS)}>
      <FormProblems.Provider value={shown}>{children}</FormProblems.Provider>
      <Commands
        requests={next === undefined ? [request] : [request, next]}
        ctl={ctl === undefined ? nextCtl : [ctl, ...nextCtl]}
      />
      <footer class="submit">
        {error === '' ? null : <Notice tone="bad" title={error} />}
        {/* A disabled button would lose the focus. */}
        <button type="submit" class="main-action" aria-disabled={isBusy}>
          {action}
        </button>
      </footer>
    </form>
  )
}

const NO_PROBLEMS: readonly Problem[] = []

/** `error` has the problems that no field shows. */
function useProblems() {
  const [problems, setProblems] = useState(NO_PROBLEMS)
  const [fields] = useState(() => new Set<string>())
  const others = problems.filter(({ field }) => field === undefined || !fields.has(field))
  return { shown: { problems, fields }, error: others.map(({ text }) => text).join(' '), setProblems }
}

/** The API's PUT also overwrites, so a form that adds an object checks the list at `path` for the name first. */
export async function replaceWarning(noun: string, name: string, path: string): Promise<Question | undefined> {
  const existing = await callApi<readonly { readonly name: string }[]>(path, { query: { columns: 'name' } })
  if (!existing.some((one) => one.name === name)) return undefined
  const lost = noun === 'user' ? 'password and tags' : 'settings'
  const lines = [`The ${noun} ${name} already exists. Its ${lost} will be replaced`]
  return { title: `Replace ${noun} ${name}?`, lines, button: `Replace ${noun}` }
}

function send({ path, method, body = {} }: ApiRequest): Promise<unknown> {
  return callApi(path, { method, body })
}

interface CommandsProps {
  readonly ctl: readonly (readonly string[])[]
  readonly requests: readonly ApiRequest[]
}

function Commands({ requests, ctl }: CommandsProps): JSX.Element {
  const lines = [
    ...ctl.map((words) => shellLine(['ctl', ...words])),
    ...requests.filter((one) => !hasCredentials(one)).map(ownCurlLine),
  ]
  return (
    <details class="commands">
      <summary>Equivalent commands</summary>
      <CommandLines lines={lines} />
    </details>
  )
}

export function openForm(): string | undefined {
  return address.value.query['form']
}

/** `of` names the form's object if that is not the object of the page. */
export function formHref(form: string, of?: string): string {
  const { path, query } = address.value
  return hashOf(path, { ...query, form, of })
}

interface SlotProps {
  readonly form: string
  /** False if the request would be refused. A URL can name any form. */
  readonly isAllowed: boolean
  readonly children: ComponentChildren
}

/** Shows a form while the URL names it. Each object gets a new form, so that none inherits the input for another. */
export function FormSlot({ form, isAllowed, children }: SlotProps): JSX.Element | null {
  return isAllowed && openForm() === form ? <Fragment key={address.value.query['of']}>{children}</Fragment> : null
}

export function closeForm(): void {
  changeQuery({ form: undefined, of: undefined }, true)
}

interface PanelProps {
  readonly title: string
  readonly children: ComponentChildren
  /** The query parameter that opens the panel. Default: `form`. */
  readonly parameter?: string
  /** For a panel that the path opens. */
  readonly onClose?: (() => void) | undefined
}

/** A button that opens a form. */
export function FormLink({
  form,
  onClick,
  children,
}: {
  readonly form: string
  readonly onClick?: () => void
  readonly children: ComponentChildren
}): JSX.Element {
  return (
    <a class="button" href={formHref(form)} onClick={onClick} aria-current={openForm() === form ? 'true' : undefined}>
      {children}
    </a>
  )
}

/** A side panel opened by a query parameter, such as `?form=add`. */

export function Panel({ title, children, parameter, onClose }: PanelProps): JSX.Element {
  const close = onClose ?? (parameter === undefined ? closeForm : () => changeQuery({ [parameter]: undefined }, true))
  const panel = useRef<HTMLElement>(null)
  const vhost = usePageVhost()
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
        <div>
          <h2>
            <Name text={title} />
          </h2>
          {vhost === undefined ? null : (
            <p class="above">
              in vhost <Name text={vhost} />
            </p>
          )}
        </div>
        <button type="button" class="plain" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </header>
      {children}
    </aside>
  )
}
