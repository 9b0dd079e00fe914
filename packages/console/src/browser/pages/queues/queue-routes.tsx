/** A queue's bindings and dead-letter routes. */

import type { JSX } from 'preact'
import { Facts, Section } from '../../parts/facts.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { apiPath } from '../../state/api.ts'
import type { Binding, Queue } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { BindingTable } from '../exchanges/binding-table.tsx'
import { keepsDropped } from './dropped-tab.tsx'
import { textSetting } from './in-place/queue-settings.ts'

export function QueueRoutes({ queue, mayUnbind }: { readonly queue: Queue; readonly mayUnbind: boolean }): JSX.Element {
  const { vhost, name } = queue
  const bindings = useLive<readonly Binding[]>(apiPath('queues', vhost, name, 'bindings'))
  return (
    <div class="columns">
      <Section title="Bindings to this queue">
        <BindingTable live={bindings} end="source" mayUnbind={mayUnbind} />
      </Section>
      <div>
        <Section title="Dead-lettering">
          <DeadLetters queue={queue} />
        </Section>
        <Section title="Dead-letter sources">
          <DeadLetterSources queue={queue} />
        </Section>
      </div>
    </div>
  )
}

function DeadLetters({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost } = queue
  const exchange = textSetting(queue, 'dead-letter-exchange')
  const key = textSetting(queue, 'dead-letter-routing-key')
  if (exchange === undefined)
    return (
      <p class="quiet">
        Expired, rejected and overflowed messages are{' '}
        {keepsDropped(queue) ? 'retained in the “Dropped” tab' : 'deleted'}, because the queue has no dead letter
        exchange.
      </p>
    )
  return (
    <Facts
      facts={[
        ['Exchange', <ObjectLink key="x" to={hashOf(['exchanges', vhost, exchangePart(exchange)])} name={exchange} />],
        ['Routing key', typeof key === 'string' ? <Name key="k" text={key} /> : 'original routing key'],
      ]}
    />
  )
}

function DeadLetterSources({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  const sources = useLive<readonly string[]>(apiPath('queues', vhost, name, 'dead-letter-sources'), false).value
  if (sources === undefined || sources.length === 0) return <p class="quiet">{sources === undefined ? '' : 'None.'}</p>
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
