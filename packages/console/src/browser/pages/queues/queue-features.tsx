/** A queue's type, flags and arguments as short labels. */
import type { Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Clipped, Tag } from '../../parts/name.tsx'
import { visibleText } from '../../text/visible-text.ts'
import { ARGUMENT_LABELS } from '../policies/known-arguments.ts'
import { DEAD_LETTER_ARGUMENT, deadLetterText } from './dead-letter-label.ts'

/** An argument with the label null is not shown, because it only refines another setting or has its own tag. */
const LABELS = new Map([
  ...ARGUMENT_LABELS,
  [DEAD_LETTER_ARGUMENT, null],
  ['x-internal-purpose', 'federation'],
  ['x-cache-persistence', null],
  ['x-quorum-target-group-size', null],
])

interface Feature {
  readonly label: string
  /** The argument and its value. */
  readonly detail?: string
}

function featuresOf({ durable, auto_delete, exclusive, arguments: table = {} }: Queue): readonly Feature[] {
  return [
    ...(durable === false ? [{ label: 'transient' }] : []),
    ...(auto_delete === true ? [{ label: 'auto-delete' }] : []),
    ...(exclusive === true ? [{ label: 'exclusive' }] : []),
    ...Object.entries(table)
      .filter(([name]) => LABELS.get(name) !== null)
      .map(([name, value]) => ({ label: LABELS.get(name) ?? name, detail: `${name}: ${JSON.stringify(value)}` })),
  ]
}

function TypeTag({ queue: { type = 'classic' } }: { readonly queue: Queue }): JSX.Element {
  return <Tag text={type} tone={type === 'classic' ? 'quiet' : 'good'} />
}

function DeadLetterTag({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const text = deadLetterText(queue)
  return text === undefined ? null : <Tag text="DLX" tone="quiet" title={visibleText(text)} />
}

/** One tag for each feature, on the queue's page. */
export function Features({ queue }: { readonly queue: Queue }): JSX.Element {
  return (
    <span class="tags">
      <TypeTag queue={queue} />
      <DeadLetterTag queue={queue} />
      {featuresOf(queue).map(({ label, detail }) => (
        <Tag key={detail ?? label} text={label} tone="quiet" title={detail ?? ''} />
      ))}
    </span>
  )
}

/** For the queue list. The style sheet shows the features other than DLX if they fit, and otherwise their number. */
export function TypeAndFeatures({ queue }: { readonly queue: Queue }): JSX.Element {
  const labels = featuresOf(queue).map(({ label }) => label)
  return (
    <span class="tags">
      <TypeTag queue={queue} />
      <DeadLetterTag queue={queue} />
      {labels.length === 0 ? null : (
        <small class="quiet features" title={visibleText(labels.join(', '))}>
          <span class="feature-count">+{labels.length}</span>
          <Clipped text={labels.join(', ')} />
        </small>
      )}
    </span>
  )
}
