/** A queue’s page: its actions, and the tabs for its state, dropped messages, bindings and dead-letter routes. */

import type { Binding, Counted, LastKnownSize, ObjectName, Permissions, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { Chart } from '../../parts/chart/chart.tsx'
import {
  historyQuery,
  lengthSeries,
  RangeChoice,
  type RateLine,
  rangeOf,
  rateNote,
  rateSeries,
} from '../../parts/chart/history.tsx'
import { Arguments, type Fact, Facts, Meter, Section, Stats } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/form.tsx'
import { Name, ObjectLink, State, Tag } from '../../parts/name.tsx'
import { Loading, LoadState, Notice } from '../../parts/notice.tsx'
import { openTab, PageHead, Tabs } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { usePermissions } from '../../state/permissions.ts'
import { isAdministrator } from '../../state/session.ts'
import { useStorageQueue } from '../../state/storage-queue.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { bytesText, counted, countText, isKnown, rateText } from '../../text/amounts.ts'
import { parseStorageQueue, type StorageQueue } from '../../text/storage-queue-name.ts'
import { durationText } from '../../text/times.ts'
import { DeletionNotice } from '../changes/deletion-notice.tsx'
import { BindForm, BindingTable } from '../exchanges/bindings.tsx'
import { PublishForm } from '../exchanges/publish-form.tsx'
import { QueueDiagnosis } from '../findings/findings.tsx'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { StreamGroups } from '../streams/stream-groups.tsx'
import { StreamReplicas, StreamStats, TruncateForm, useStreamStatus } from '../streams/stream-state.tsx'
import { HttpClients, QueueClients } from './clients/queue-clients.tsx'
import { ChangeForm, RetryForm, Spreading } from './in-place/change-forms.tsx'
import { Moving, Pausing } from './in-place/operation-forms.tsx'
import { numberSetting, textSetting } from './in-place/queue-settings.ts'
import { idleText, LastUse } from './queue-activity.tsx'
import { confirmQueueAction } from './queue-confirmations.ts'
import { Features } from './queue-features.tsx'
import { QueueRate, stateOf } from './queues-page.tsx'

const TABS = [
  { id: 'state', title: 'Overview' },
  { id: 'messages', title: 'Messages' },
  { id: 'clients', title: 'Clients' },
  { id: 'routes', title: 'Bindings' },
] as const
const DROPPED = { id: 'dropped', title: 'Dropped' } as const

export function QueuePage({ vhost, name }: ObjectName): JSX.Element {
  const history = historyQuery(['lengths', 'msg_rates'], rangeOf('hour'))
  const { value: queue, error } = useLive<Queue>(
    withQuery(apiPath('queues', vhost, name), { ...history, ...UNKNOWN_RATES }),
  )
  // The URL may contain a former name, so the lookup uses the current one.
  const permissions = usePermissions('queues', vhost, queue?.name)
  return (
    <>
      <PageHead
        above={['Queues', hashOf(['queues'])]}
        name={queue?.name ?? name}
        actions={queue === undefined ? null : <QueueActions queue={queue} permissions={permissions} />}
        tags={
          queue === undefined ? null : (
            <>
              <State state={stateOf(queue)} /> <Features queue={queue} />
              {queue.moving_to === undefined ? null : <Tag text={`moving to ${queue.moving_to}`} tone="fair" />}
            </>
          )
        }
      />
      {error?.status === 404 ? <DeletionNotice vhost={vhost} name={name} /> : null}
      <LoadState value={queue} error={error} what={`queue ${name}`} name={name} />
      {queue === undefined ? null : <Parts queue={queue} permissions={permissions} />}
    </>
  )
}

interface QueueProps {
  readonly queue: Queue
  readonly permissions: Permissions
}

function Parts({ queue, permissions }: QueueProps): JSX.Element {
  const { vhost, name } = queue
  const storage = parseStorageQueue(name)
  const droppedQueue = useStorageQueue(vhost, storage === undefined ? { kind: 'dropped', owner: name } : undefined)
  const tab = openTab([...TABS, ...(storage === undefined ? [DROPPED] : [])])
  const hasDropped =
    tab === 'dropped' || (storage === undefined && (keepsDropped(queue) || (droppedQueue?.messages ?? 0) > 0))
  const count = droppedQueue?.messages ? ` (${countText(droppedQueue.messages)})` : ''
  return (
    <>
      {storage === undefined ? null : <StorageQueueNote vhost={vhost} storage={storage} />}
      <Tabs tabs={hasDropped ? [...TABS, { ...DROPPED, title: DROPPED.title + count }] : TABS} />
      {tab === 'state' ? <QueueDiagnosis queue={queue} /> : null}
      {tab === 'state' ? <QueueState queue={queue} permissions={permissions} /> : null}
      {tab === 'messages' ? <MessagesTab queue={queue} /> : null}
      {tab === 'clients' ? <QueueClients queue={queue} /> : null}
      {tab === 'clients' && storage === undefined && queue.type !== 'stream' ? (
        <HttpClients queue={queue} permissions={permissions} />
      ) : null}
      {tab === 'routes' ? <QueueRoutes queue={queue} mayUnbind={permissions.write} /> : null}
      {tab === 'dropped' ? <DroppedTab queue={queue} droppedQueue={droppedQueue} /> : null}
    </>
  )
}

/** The actions that a queue's state and the user's permissions allow. */
function QueueActions({ queue, permissions }: QueueProps): JSX.Element {
  const { vhost, name, messages_delayed: delayed = 0 } = queue
  const storage = parseStorageQueue(name)
  const form = openForm()
  // An exclusive queue is locked to its owning connection.
  const isShared = queue.exclusive !== true
  const isServed = isShared && queue.state !== 'down'
  const mayPublish = permissions.publish && storage === undefined
  const mayBind = permissions.write && isServed && storage === undefined
  const isStream = queue.type === 'stream'
  const mayChange = permissions.configure && isServed && !name.startsWith('amq.') && !isStream
  return (
    <>
      {permissions.read && isServed && delayed > 0 ? <FormLink form="pauses">Retry now</FormLink> : null}
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {mayChange ? <FormLink form="change">Edit</FormLink> : null}
      {permissions.configure &&
      queue.state !== 'down' &&
      !isStream &&
      storage === undefined &&
      !name.startsWith('amq.mqtt.') ? (
        <Pausing queue={queue} />
      ) : null}
      {mayChange ? <Spreading queue={queue} /> : null}
      {permissions.configure && isServed && isStream ? <FormLink form="truncate">Truncate</FormLink> : null}
      {permissions.read && isServed && storage?.kind !== 'transactions' ? (
        <button type="button" onClick={() => confirmQueueAction('Purge', queue)}>
          Purge
        </button>
      ) : null}
      {permissions.configure && isShared && storage?.kind !== 'delayed' && storage?.kind !== 'transactions' ? (
        <button type="button" class="danger" onClick={() => confirmQueueAction('Delete', queue)}>
          Delete
        </button>
      ) : null}
      {form === 'pauses' && permissions.read ? <RetryForm queue={queue} /> : null}
      {form === 'truncate' && isStream ? <TruncateForm vhost={vhost} name={name} /> : null}
      {form === 'publish' && mayPublish ? <PublishForm vhost={vhost} exchange="" routingKey={name} /> : null}
      {form === 'bind' && permissions.write ? <BindForm vhost={vhost} toQueue={name} /> : null}
      {form === 'change' && permissions.configure ? (
        <ChangeForm queue={queue} mayRename={permissions.read && permissions.write} />
      ) : null}
    </>
  )
}

const WORDS = {
  dropped: ['queue', 'dropped messages'],
  delayed: ['exchange', 'delayed messages'],
  history: ['exchange', 'recent history'],
  transactions: ['exchange', 'pending messages and remembered decisions'],
} as const

/** Links an internal storage queue to the queue or exchange that it belongs to. */
function StorageQueueNote({ vhost, storage }: { readonly vhost: string; readonly storage: StorageQueue }): JSX.Element {
  const [noun, contents] = WORDS[storage.kind]
  return (
    <p class="lead quiet">
      This queue stores the {contents} of {noun}{' '}
      <ObjectLink to={hashOf([`${noun}s`, vhost, storage.owner])} name={storage.owner} />.
    </p>
  )
}

/** Messages retained earlier may still exist when this is false. */
function keepsDropped(queue: Queue): boolean {
  return (numberSetting(queue, 'retain-dropped') ?? numberSetting(queue, 'retain-dropped-bytes')) !== undefined
}

interface DroppedProps {
  readonly queue: Queue
  /** The storage queue; see `useStorageQueue`. */
  readonly droppedQueue: Queue | null | undefined
}

function DroppedTab({ queue, droppedQueue }: DroppedProps): JSX.Element {
  if (droppedQueue === undefined) return <Loading />
  return (
    <>
      <p class="lead quiet">{ruleText(queue)}</p>
      {droppedQueue === null ? <div class="empty">No dropped messages.</div> : <MessagesTab queue={droppedQueue} />}
    </>
  )
}

function ruleText(queue: Queue): string {
  if (queue.durable === false) return 'A transient queue does not retain dropped messages.'
  if (textSetting(queue, 'dead-letter-exchange') !== undefined)
    return 'Dropped messages go to the dead letter exchange. This tab has only those that it routed to no queue.'
  if (!keepsDropped(queue)) return 'Newly dropped messages are not retained. Set retain-dropped to retain them.'
  const [ms, bytes] = [numberSetting(queue, 'retain-dropped'), numberSetting(queue, 'retain-dropped-bytes')]
  const bounds = [
    ...(ms === undefined ? [] : [`for ${durationText(ms)}`]),
    ...(bytes === undefined ? [] : [`up to ${bytesText(bytes)}`]),
  ]
  return `Expired, overflowed and rejected messages are retained ${bounds.join(', ')}.`
}

function QueueRoutes({ queue, mayUnbind }: { readonly queue: Queue; readonly mayUnbind: boolean }): JSX.Element {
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

const RATES: readonly RateLine[] = [
  ['publish', 'published', 1],
  ['deliver_get', 'delivered', 2],
  ['ack', 'acknowledged', 3],
  ['redeliver', 'redelivered', 4],
]
/** Publishers with confirms get a nack for these messages. Streams do not count them. */
const REFUSED: RateLine = ['refuse', 'refused (nacked)', 6]

/** A queue's figures, charts, settings and replicas. */

function QueueState({ queue, permissions }: QueueProps): JSX.Element {
  const isStream = queue.type === 'stream'
  const stream = useStreamStatus(queue)
  const mayMove = isAdministrator.value && queue.exclusive !== true && queue.state !== 'down'
  return (
    <>
      {queue.state === 'down' ? (
        <LastKnownStats size={queue.last_known_size} />
      ) : (
        <>
          {isStream ? <StreamStats queue={queue} status={stream.value} /> : <QueueStats queue={queue} />}
          {isStream ? <StreamGroups of={queue} mayChange={permissions.read} /> : null}
          <QueueCharts queue={queue} />
        </>
      )}
      <div class="columns">
        <Section title="Settings">
          <Settings queue={queue} />
        </Section>
        <Section
          title="Replicas"
          actions={
            <>
              <Synchronise queue={queue} />
              {mayMove ? <Moving queue={queue} /> : null}
            </>
          }
        >
          {isStream ? <StreamReplicas {...stream} /> : <Places queue={queue} />}
        </Section>
      </div>
    </>
  )
}

function QueueCharts({ queue }: { readonly queue: Queue }): JSX.Element {
  const lines = queue.type === 'stream' ? RATES : [...RATES, REFUSED]
  return (
    <div class="charts">
      <RangeChoice longest="hour" />
      <Chart title="Messages" series={lengthSeries(queue as unknown as Counted)} text={countText} />
      <Chart
        title="Messages per second"
        note={rateNote(rangeOf('hour'))}
        series={rateSeries(queue.message_stats, lines)}
        text={rateText}
      />
    </div>
  )
}

/** Replaces the figures and charts of a queue that is down. */
function LastKnownStats({ size }: { readonly size: LastKnownSize | undefined }): JSX.Element {
  if (size === undefined)
    return (
      <Notice tone="plain" title="The size of this queue is unknown.">
        No running node measured it before it became unavailable.
      </Notice>
    )
  return (
    <Stats
      stats={[
        { name: 'Last known length', value: countText(size.messages), note: 'ready and unacknowledged messages' },
        { name: 'Last known size', value: bytesText(size.bytes) },
        { name: 'Measured', value: <At ms={size.measured_at} />, note: 'later changes are not included' },
      ]}
    />
  )
}

function QueueStats({ queue }: { readonly queue: Queue }): JSX.Element {
  const { oldest_message_age_seconds: oldest } = queue
  return (
    <Stats
      stats={[
        { name: 'Ready', value: countText(queue.messages_ready) },
        { name: 'Unacknowledged', value: countText(queue.messages_unacknowledged) },
        ...(queue.messages_delayed === undefined
          ? []
          : [{ name: 'Delayed', value: countText(queue.messages_delayed), note: 'waiting for a retry' }]),
        ...(queue.message_groups === undefined
          ? []
          : [{ name: 'Groups', value: countText(queue.message_groups), note: 'one consumer per group' }]),
        ...(queue.messages_deduplicated === undefined
          ? []
          : [
              {
                name: 'Duplicates',
                value: countText(queue.messages_deduplicated),
                note: `${counted(queue.deduplication_ids ?? 0, 'ID')} cached`,
              },
            ]),
        { name: 'Consumers', value: countText(queue.consumers), tone: isIdle(queue) ? 'fair' : undefined },
        { name: 'Incoming', value: <QueueRate queue={queue} counter="publish" /> },
        { name: 'Outgoing', value: <QueueRate queue={queue} counter="deliver_get" /> },
        { name: 'Acknowledged', value: <QueueRate queue={queue} counter="ack" /> },
        { name: 'Oldest message', value: isKnown(oldest) ? durationText(oldest * 1000) : '–' },
        { name: 'Size', value: bytesText(queue.message_bytes) },
      ]}
    />
  )
}

function isIdle({ consumers, messages_ready: ready }: Queue): boolean {
  return consumers === 0 && (ready ?? 0) > 0
}

function Settings({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost, policy, operator_policy: operators, former_names: former = [] } = queue
  // The API omits the policies of a queue that is down.
  if (queue.state === 'down') return <Facts facts={[['Arguments', <Arguments key="a" table={queue.arguments} />]]} />
  const link = (name: string, kind?: 'operator'): JSX.Element => (
    <ObjectLink to={hashOf(['policies', vhost, name], { kind })} name={name} />
  )
  return (
    <Facts
      facts={[
        former.length === 0 ? undefined : ['Former names', <Name key="f" text={former.join(', ')} />],
        ['Last publish', <LastUse key="p" queue={queue} atMs={queue.last_publish_at} />],
        ['Last delivery', <LastUse key="d" queue={queue} atMs={queue.last_delivery_at} />],
        ['Idle for', idleText(queue)],
        [
          'Nacks and drops',
          <a key="n" href={hashOf(['refusals'], { vhost, queue: queue.name })}>
            Recent events
          </a>,
        ],
        [
          'Changes',
          <a key="c" href={hashOf(['changes'], { vhost, name: queue.name })}>
            History
          </a>,
        ],
        ['Dropped', reasonsText(queue.messages_dropped)],
        ['Dead-lettered', reasonsText(queue.messages_dead_lettered)],
        ['Arguments', <Arguments key="a" table={queue.arguments} />],
        ['Policy', policy ? link(policy) : <span class="quiet">none</span>],
        operators ? ['Operator policy', link(operators, 'operator')] : undefined,
        ...policyFacts(queue),
        limitFact('Max length', queue.messages_ready, numberSetting(queue, 'max-length'), countText),
        limitFact('Max length bytes', queue.message_bytes_ready, numberSetting(queue, 'max-length-bytes'), bytesText),
      ]}
    />
  )
}

/** Undefined if all counts are 0. */
function reasonsText(counts: Readonly<Record<string, number>> = {}): string | undefined {
  const texts = Object.entries(counts).flatMap(([reason, count]) =>
    count === 0 ? [] : `${reason}: ${countText(count)}`,
  )
  return texts.length === 0 ? undefined : texts.join(', ')
}

function policyFacts({
  effective_policy_definition: definition = {},
  overridden_policy_keys: overridden = [],
}: Queue): readonly Fact[] {
  const part = (isOverridden: boolean): JSX.Element => {
    const entries = Object.entries(definition).filter(([key]) => overridden.includes(key) === isOverridden)
    return <Arguments table={Object.fromEntries(entries)} />
  }
  return [
    ['Effective policy', part(false)],
    ['Overridden by arguments', overridden.length === 0 ? undefined : part(true)],
  ]
}

function limitFact(
  title: string,
  used: number | undefined,
  limit: number | undefined,
  text: (value: unknown) => string,
): Fact | undefined {
  if (limit === undefined) return undefined
  return [title, <Meter key={title} used={used} limit={limit} text={`${text(used)} of ${text(limit)}`} />]
}

function Places({ queue }: { readonly queue: Queue }): JSX.Element {
  const others = queue.members?.filter((node) => node !== queue.node) ?? queue.slave_nodes
  // The API omits the mirrors of a queue that is down.
  if (queue.state === 'down' && others === undefined) return <Facts facts={[['Leader', queue.node]]} />
  const inSync = new Set(queue.online ?? queue.synchronised_slave_nodes)
  return (
    <Facts
      facts={[
        ['Leader', queue.process ?? queue.node],
        others === undefined
          ? [
              'Other replicas',
              <span key="o" class="quiet">
                none: the queue is not replicated
              </span>,
            ]
          : [
              'Other replicas',
              <ul key="o" class="plain">
                {others.map((node) => (
                  <li key={node}>
                    {node}{' '}
                    <span class={`state ${inSync.has(node) ? 'good' : 'bad'}`}>
                      {inSync.has(node) ? 'in sync' : 'out of sync'}
                    </span>
                  </li>
                ))}
              </ul>,
            ],
        [
          'On disk',
          queue.messages_persistent === undefined
            ? undefined
            : `${counted(queue.messages_persistent, 'message')}, ${bytesText(queue.message_bytes_persistent)}`,
        ],
        ['Memory', bytesText(queue.memory)],
      ]}
    />
  )
}

/** Shown for a mirrored queue with an unsynchronised mirror. */
function Synchronise({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, slave_nodes: mirrors = [], synchronised_slave_nodes: inSync = [] } = queue
  if (!isAdministrator.value || mirrors.length === inSync.length) return null
  const path = apiPath('queues', vhost, name, 'actions')
  return <ActionButton label="Synchronise" method="POST" path={path} body={{ action: 'sync' }} />
}
