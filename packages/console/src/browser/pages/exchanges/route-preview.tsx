/** Previews how a message would be routed, without publishing it. */

import type { FollowedRoute } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Name, ObjectLink, Tag, type Tone } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import type { Binding } from '../../state/api-types.ts'
import { usePreview } from '../../state/preview.ts'
import { exchangePart, hashOf } from '../../text/address.ts'

const OUTCOMES: Readonly<Record<string, readonly [text: string, tone: Tone]>> = {
  taken: ['accepts the message', 'good'],
  drops_first: ['full: drops its oldest message', 'fair'],
  expires: ['the message expires immediately', 'fair'],
  refused: ['full: rejects the message', 'bad'],
  refused_dead_lettered: ['full: dead-letters the message', 'fair'],
  unsafe: ['too few in-sync replicas to confirm', 'bad'],
  down: ['down', 'bad'],
  unknown: ['not responding', 'fair'],
}

interface PreviewProps {
  readonly vhost: string
  readonly exchange: string
  /** The body of the publish request. */
  readonly message: unknown
}

export function RoutePreview({ vhost, exchange, message }: PreviewProps): JSX.Element | null {
  // Errors are ignored here, because the form reports them on submit.
  const followed = usePreview<FollowedRoute>(
    apiPath('exchanges', vhost, exchangePart(exchange), 'route'),
    message,
  ).value
  if (followed === undefined) return null
  const { queues, steps } = followed
  const missed = steps
    .filter(({ matched }) => !matched)
    .map(({ binding, why }) => ({ binding: binding as Partial<Binding> | null, why }))
  return (
    <section class="preview" aria-label="Routing preview" aria-live="polite">
      {queues.length === 0 ? (
        <Notice tone="fair" title="The message is unroutable.">
          {steps.length === 0 ? 'The exchange has no bindings.' : undefined}
        </Notice>
      ) : (
        <h3>Destination queues</h3>
      )}
      <ul>
        {queues.map(({ name, outcome }) => {
          const [text, tone] = OUTCOMES[outcome] ?? [outcome, 'fair']
          return (
            <li key={name}>
              <ObjectLink to={hashOf(['queues', vhost, name])} name={name} /> <Tag text={text} tone={tone} />
            </li>
          )
        })}
      </ul>
      {missed.length === 0 ? null : (
        <details open={queues.length === 0}>
          <summary>Bindings that do not match</summary>
          <ul>
            {missed.map(({ binding, why }, index) => (
              <li key={String(index)}>
                <Name text={binding?.destination ?? ''} />{' '}
                <code>
                  <Name text={binding?.routing_key ?? ''} />
                </code>
                : <Name text={why} />
              </li>
            ))}
          </ul>
        </details>
      )}
    </section>
  )
}
