/**
 * The confirmation dialog. It shows the broker's dry run of each request, sends the requests with what was confirmed, and
 * asks again if the broker refuses one because its effects have grown.
 */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { watchPage } from '../state/address-bar.ts'
import { callApi } from '../state/api.ts'
import { clusterName } from '../state/cluster.ts'
import { dryRun, isGrave, sendConfirmed } from '../state/effects.ts'
import { withPollsPaused } from '../state/live.ts'
import type { ApiRequest } from '../text/shell.ts'
import { visibleText } from '../text/visible-text.ts'
import { attempted, canRun, checked, effectLines, firstState, type Step, type StepState } from './confirmation-steps.ts'
import { Name, TextList } from './name.tsx'
import { Notice } from './notice.tsx'

/** As many as a browser sends to one host at a time. */
const CHECKS_AT_ONCE = 6

export interface Confirmation {
  readonly title: string
  /** The object's vhost, if it has one. */
  readonly vhost?: string | undefined
  /** Fixed texts about the action. Anything that depends on the state of the broker comes from a dry run instead. */
  readonly lines?: readonly string[]
  /** Text that the user must type to confirm. It is not asked for if a single dry run shows nothing grave. */
  readonly typed?: string | undefined
  readonly button: string
  /** One step per object. */
  readonly steps: readonly Step[]
  /** Adds a reason field, whose value the steps read from `reason`. */
  readonly hasReason?: boolean
  /** Called if all steps succeeded. Like `onDone`, it is skipped if the user has left the page meanwhile. */
  readonly onSuccess?: () => void
  /** Called with the names of the failed steps, if any. */
  readonly onDone?: (failed: readonly string[]) => void
}

/** `id` distinguishes two confirmations with the same title. */
const confirmation = signal<(Confirmation & { readonly id: number }) | undefined>(undefined)
let lastId = 0
/** The reason typed into the open dialog. */
export const reason = signal('')

export function confirmAction(asked: Confirmation): void {
  reason.value = ''
  lastId += 1
  confirmation.value = { ...asked, id: lastId }
}

export type Question = Omit<Confirmation, 'steps' | 'onDone'>

/**
 * For a form whose request has a dry run. Sends a harmless request at once, and otherwise asks. `after` receives the
 * response in either case. Rejects with ApiError before the dialog opens, so that the form can show the error.
 */
export async function submitChecked(
  request: ApiRequest,
  question: Question & { readonly isAlwaysAsked?: boolean },
  after: (answer: unknown) => unknown,
): Promise<void> {
  const isSamePage = watchPage()
  let effects = await dryRun(request)
  if (effects.harmless && question.isAlwaysAsked !== true) {
    const attempt = await withPollsPaused(async () => {
      const sent = await sendConfirmed(request, effects)
      if (sent.kind === 'done') await after(sent.answer)
      return sent
    })
    if (attempt.kind === 'done') return
    effects = attempt.effects
  }
  if (isSamePage()) confirmAction({ ...question, steps: [{ name: question.button, request, effects, after }] })
}

/** For a route that has no dry run. */
export function deleteStep(name: string, path: string): Step {
  return { name, run: () => callApi(path, { method: 'DELETE' }) }
}

export function checkedDeleteStep(name: string, path: string): Step {
  return { name, request: { method: 'DELETE', path } }
}

export function ConfirmationDialog(): JSX.Element | null {
  return confirmation.value === undefined ? null : <Dialog key={confirmation.value.id} {...confirmation.value} />
}

/** Starts the dry runs, of which no more begin once the dialog has closed. */
function useSteps(steps: readonly Step[]) {
  const [states, setStates] = useState(() => steps.map(firstState))
  const update = (next: StepState): void => setStates((all) => all.map((one) => (one.step === next.step ? next : one)))
  useEffect(() => {
    const waiting = states.filter(({ status }) => status === 'checking')
    const checkAll = async (): Promise<void> => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) update(await checked(next))
    }
    for (let i = 0; i < CHECKS_AT_ONCE; i += 1) void checkAll()
    return () => void waiting.splice(0)
  }, [])
  /** Returns the steps that are not done. */
  const runAll = async (): Promise<readonly StepState[]> => {
    const left: StepState[] = []
    for (const state of states) {
      const next = canRun(state) ? await attempted(state) : state
      update(next)
      if (next.status !== 'done') left.push(next)
    }
    return left
  }
  return { states, runAll }
}

function Dialog(confirmed: Confirmation & { readonly id: number }): JSX.Element {
  const { title, vhost, button, steps, hasReason, onSuccess, onDone } = confirmed
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const { states, runAll } = useSteps(steps)
  const [hasRun, setHasRun] = useState(false)
  const [isBusy, setBusy] = useState(false)
  useEffect(() => dialog.current?.showModal(), [])
  const close = (): void => {
    // A step may have opened the next confirmation.
    if (confirmation.value?.id === confirmed.id) confirmation.value = undefined
  }
  useLayoutEffect(() => {
    // The dialog belongs to the page on which it was opened. It stays while its steps run, to report their failures.
    if (isBusy) return undefined
    addEventListener('hashchange', close)
    return () => removeEventListener('hashchange', close)
  }, [isBusy])
  const run = async (): Promise<void> => {
    setBusy(true)
    const isSamePage = watchPage()
    const left = await runAll()
    setBusy(false)
    setHasRun(true)
    if (left.some(({ status }) => status === 'changed')) setText('')
    if (isSamePage()) {
      if (left.length === 0) onSuccess?.()
      onDone?.(left.map(({ step }) => step.name))
    }
    if (left.length === 0) close()
  }
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    void withPollsPaused(run)
  }

  const isMany = steps.length > 1
  const isChecking = states.some(({ status }) => status === 'checking')
  const isChanged = !isBusy && states.some(({ status }) => status === 'changed')
  const isFinished = !isBusy && !isChecking && (!states.some(canRun) || (isMany && hasRun && !isChanged))
  const needsText =
    isMany || states.some(({ step, effects }) => 'run' in step || (effects !== undefined && isGrave(effects)))
  const typed = needsText && !isChecking && !isFinished ? confirmed.typed : undefined
  const typedField = useRef<HTMLInputElement>(null)
  // The field appears only after the dry run, when the dialog has already placed the focus.
  useEffect(() => (hasReason === true ? undefined : typedField.current?.focus()), [typed, isChanged])
  // Invisible characters are confirmed by typing their displayed marks.
  const isAgreed = typed === undefined || visibleText(text) === visibleText(typed)
  const lines = isChecking ? [] : [...effectLines(states), ...(confirmed.lines ?? [])]
  const pending = states.filter(isChecking ? ({ status }) => status === 'checking' : ({ status }) => status === 'ready')
  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={close}>
      <form class="form" onSubmit={submit}>
        <h2 id="question">
          <Name text={title} />
        </h2>
        <p class="quiet">
          in {vhost === undefined ? null : <Where what="vhost" name={vhost} after=" of " />}
          <Where what="cluster" name={clusterName.value} after="" />
        </p>
        {isChanged ? (
          <Notice tone="fair" title="The effects have changed since you confirmed them.">
            {isMany ? 'The objects below were not changed.' : 'Nothing was changed.'} Check the effects and confirm
            again.
          </Notice>
        ) : null}
        {/* A long list scrolls, which must be possible by keyboard. */}
        <div aria-live="polite" class="effects" tabIndex={lines.length === 0 ? undefined : 0}>
          {isChecking ? <p class="loading">Checking the effects …</p> : null}
          {lines.length === 0 ? null : <TextList lines={lines} look="goes" />}
        </div>
        {hasReason === true ? (
          <label class="field">
            Reason (sent to the client)
            <input value={reason.value} onInput={({ currentTarget: { value } }) => (reason.value = value)} />
          </label>
        ) : null}
        {typed === undefined ? null : (
          <label class="field">
            <span>
              Type{' '}
              <b>
                <Name text={visibleText(typed)} />
              </b>{' '}
              to confirm
            </span>
            <input
              ref={typedField}
              value={text}
              autocomplete="off"
              onInput={(event) => setText(event.currentTarget.value)}
            />
          </label>
        )}
        {isMany && (isBusy || isChecking) ? (
          <progress max={steps.length} value={steps.length - pending.length} />
        ) : null}
        <Failures states={states} />
        <div class="actions">
          <button type="button" onClick={close} disabled={isBusy}>
            {isFinished ? 'Close' : 'Cancel'}
          </button>
          {isFinished ? null : (
            <button type="submit" class="danger sure" disabled={isBusy || isChecking || !isAgreed}>
              <Name text={button} />
            </button>
          )}
        </div>
      </form>
    </dialog>
  )
}

function Failures({ states }: { readonly states: readonly StepState[] }): JSX.Element {
  const isMany = states.length > 1
  const notices = states.map(({ step: { name }, failure }) =>
    failure === undefined ? null : (
      <Notice key={name} tone="bad" title={isMany ? name : failure}>
        {isMany ? failure : undefined}
      </Notice>
    ),
  )
  return <>{notices}</>
}

function Where({ what, name, after }: { readonly what: string; readonly name: string; readonly after: string }) {
  return (
    <>
      {what}{' '}
      <b class="which">
        <Name text={name} />
      </b>
      {after}
    </>
  )
}
