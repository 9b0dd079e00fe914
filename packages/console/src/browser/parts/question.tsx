/** The question before something is lost: what goes, in which cluster, and a button that says what it does. */

import { signal } from '@preact/signals'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { reasonOf } from '../state/api.ts'
import { clusterName } from '../state/cluster.ts'
import { lookAgain } from '../state/live.ts'
import { visibleText } from '../text/visible-text.ts'
import { Name } from './name.tsx'
import { Notice } from './notice.tsx'

export interface Step {
  readonly name: string
  readonly run: () => Promise<unknown>
}

export interface Question {
  /** `Delete queue orders.paid?` */
  readonly title: string
  /** Of the object, if it is in one. */
  readonly vhost?: string | undefined
  /** What goes with it. */
  readonly lines: readonly string[]
  /** Has to be typed first. */
  readonly typed?: string | undefined
  /** `Delete queue` */
  readonly button: string
  /** One for each object. */
  readonly steps: readonly Step[]
  /** A field for a reason; the steps find it in `reason`. */
  readonly hasReason?: boolean
  readonly onDone: (failed: readonly string[]) => void
}

const question = signal<Question | undefined>(undefined)
/** What was typed as the reason of the open question. */
export const reason = signal('')

export function askFirst(asked: Question): void {
  reason.value = ''
  question.value = asked
}

export function OpenQuestion(): JSX.Element | null {
  return question.value === undefined ? null : <Dialog key={question.value.title} {...question.value} />
}

function Dialog({ title, vhost, lines, typed, button, steps, hasReason, onDone }: Question): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const [text, setText] = useState('')
  const [done, setDone] = useState(0)
  const [isBusy, setBusy] = useState(false)
  const [failures, setFailures] = useState<readonly (readonly [name: string, why: string])[]>([])
  useEffect(() => dialog.current?.showModal(), [])
  const close = (): void => {
    question.value = undefined
  }
  const run = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    setBusy(true)
    const failed: (readonly [string, string])[] = []
    for (const [index, step] of steps.entries()) {
      await step.run().catch((error: unknown) => failed.push([step.name, reasonOf(error)]))
      setDone(index + 1)
    }
    setBusy(false)
    setFailures(failed)
    onDone(failed.map(([name]) => name))
    setTimeout(lookAgain) // The page of what was deleted has gone by then.
    if (failed.length === 0) close()
  }
  // What is invisible in a name cannot be typed: its mark does, as it is shown.
  const isAgreed = typed === undefined || visibleText(text) === visibleText(typed)
  const isFinished = !isBusy && done === steps.length && steps.length > 1
  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={close}>
      <form class="form" onSubmit={(event) => void run(event)}>
        <h2 id="question">
          <Name text={title} />
        </h2>
        <p class="quiet">
          in {vhost === undefined ? null : <Where what="the vhost" name={vhost} after=" of " />}
          <Where what="the cluster" name={clusterName.value} after="" />
        </p>
        {lines.length === 0 ? null : (
          <ul class="goes">
            {lines.map((line) => (
              <li key={line}>
                <Name text={line} />
              </li>
            ))}
          </ul>
        )}
        {hasReason === true ? (
          <label class="field">
            Reason, which the client is told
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
              to go on
            </span>
            <input value={text} autocomplete="off" onInput={(event) => setText(event.currentTarget.value)} />
          </label>
        )}
        {steps.length > 1 && (isBusy || done > 0) ? <progress max={steps.length} value={done} /> : null}
        {failures.map(([name, why]) => (
          <Notice key={name} tone="bad" title={steps.length > 1 ? name : why}>
            {steps.length > 1 ? why : undefined}
          </Notice>
        ))}
        <div class="actions">
          <button type="button" onClick={close} disabled={isBusy}>
            {isFinished ? 'Close' : 'Cancel'}
          </button>
          {isFinished ? null : (
            <button type="submit" class="danger sure" disabled={isBusy || !isAgreed}>
              <Name text={button} />
            </button>
          )}
        </div>
      </form>
    </dialog>
  )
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
