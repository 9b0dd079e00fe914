/** How messages come to a queue, and where its dead letters go. */

import type { JSX } from 'preact'
import { Facts, Section } from '../../parts/facts.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import type { Binding, Queue } from '../../state/shapes.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { BindingTable } from '../exchanges/binding-table.tsx'
import { keepsDropped } from './kept/dropped-tab.tsx'
import { textRule } from './queue-rules.ts'

export function QueueRoutes({ queue, mayUnbind }: { readonly queue: Queue; readonly mayUnbind: boolean }): JSX.Element {
  const { vhost, name } = queue
  const bindings = useLive<readonly Binding[]>(apiPath('queues', vhost, name, 'bindings'))
  return (
    <div class="columns">
      <Section title="Bindings to this queue">
        <BindingTable live={bindings} end="source" mayUnbind={mayUnbind} />
      </Section>
      <div>
        <Section title="Its dead letters">
          <DeadLetters queue={queue} />
        </Section>
        <Section title="Gets the dead letters of">
          <DeadLetterSources queue={queue} />
        </Section>
      </div>
    </div>
  )
}

function DeadLetters({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost } = queue
  const exchange = textRule(queue, 'dead-letter-exchange')
  const key = textRule(queue, 'dead-letter-routing-key')
  if (exchange === undefined)
    return (
      <p class="quiet">
        Messages that expire, are rejected or do not fit are{' '}
        {keepsDropped(queue) ? 'kept for a while, under “Dropped”' : 'deleted'}: there is no dead letter exchange.
      </p>
    )
  return (
    <Facts
      facts={[
        ['Exchange', <ObjectLink key="x" to={hashOf(['exchanges', vhost, exchangePart(exchange)])} name={exchange} />],
        ['Routing key', typeof key === 'string' ? <Name key="k" text={key} /> : 'as published'],
      ]}
    />
  )
}

function DeadLetterSources({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  const sources = useLive<readonly string[]>(apiPath('queues', vhost, name, 'dead-letter-sources'), false).value
  if (sources === undefined || sources.length === 0)
    return <p class="quiet">{sources === undefined ? '' : 'no queue'}</p>
  return (
    <ul class="names">
      {sources.map((source) => (
        <li key={source}>
          <ObjectLink to={hashOf(['queues', vhost, source])} name={source} />
        </li>
      ))}
    </ul>
  )
}
