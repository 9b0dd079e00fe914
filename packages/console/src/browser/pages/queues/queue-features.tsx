/** A queue's type, flags and arguments as short labels. */
import type { Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Clipped, Tag } from '../../parts/name.tsx'
import { visibleText } from '../../text/visible-text.ts'
import { ARGUMENT_LABELS } from '../policies/known-arguments.ts'

/** An argument with the label null is not shown, because it only refines another setting. */
const LABELS = new Map([
  ...ARGUMENT_LABELS,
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

/** One tag for each feature, on the queue's page. */
export function Features({ queue }: { readonly queue: Queue }): JSX.Element {
  return (
    <span class="tags">
      <TypeTag queue={queue} />
      {featuresOf(queue).map(({ label, detail }) => (
        <Tag key={detail ?? label} text={label} tone="quiet" title={detail ?? ''} />
      ))}
    </span>
  )
}

/** For the queue list. The style sheet shows the features if the list is wide enough, and otherwise their number. */
export function TypeAndFeatures({ queue }: { readonly queue: Queue }): JSX.Element {
  const labels = featuresOf(queue).map(({ label }) => label)
  return (
    <span class="tags">
      <TypeTag queue={queue} />
      {labels.length === 0 ? null : (
        <small class="quiet features" title={visibleText(labels.join(', '))}>
          <span class="feature-count">+{labels.length}</span>
          <Clipped text={labels.join(', ')} />
        </small>
      )}
    </span>
  )
}
