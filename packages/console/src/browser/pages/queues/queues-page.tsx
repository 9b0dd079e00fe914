/** The queue list, the cells that a queue’s page shares with it, and the form that adds a queue. */

import type { ObjectName, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { historyQuery } from '../../parts/chart/history.tsx'
import { Sparkline } from '../../parts/chart/sparkline.tsx'
import { AddressChoice } from '../../parts/choice.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, Panel } from '../../parts/form/form.tsx'
import { useVhost, VhostChoice, VhostField, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, countColumn, nameColumn, rateColumn, stateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Clipped, InVhost, ShortenedLink, State, Tag } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { rateOrZero } from '../../state/api-types.ts'
import { availability, nodes } from '../../state/cluster.ts'
import { mayAccess } from '../../state/permissions.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, counted, countText, isKnown } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { findingLabel } from '../findings/finding-text.ts'
import { QUEUE_ARGUMENTS, QUEUE_TYPES, STREAM_ARGUMENTS } from '../policies/known-arguments.ts'
import { DEAD_LETTER_FIELDS } from './dead-letter-label.ts'
import { conflictOf } from './in-place/queue-change.ts'
import { idleText } from './queue-activity.tsx'
import { confirmBulkAction } from './queue-confirmations.ts'
import { TypeAndFeatures } from './queue-features.tsx'
import { trendOf } from './queue-trend.ts'
import { shortNodeName } from './short-node-name.ts'

function queueKey({ vhost, name }: ObjectName): string {
  return hashOf(['queues', vhost, name])
}

const rate = (counter: string, title: string): Column<Queue> =>
  rateColumn(counter, title, {
    fields: ['messages', `message_stats.${counter}_details.rate`],
    cell: (queue) => <QueueRate queue={queue} counter={counter} />,
    text: (queue) => queueRate(queue, counter),
  })

const lastUse = (field: 'last_publish_at' | 'last_delivery_at', title: string): Column<Queue> =>
  countColumn<Queue>(field, title, {
    isExtra: true,
    cell: ({ [field]: atMs }) => (atMs === null ? <span class="quiet">none known</span> : <At ms={atMs} />),
    text: ({ [field]: atMs }) => (isKnown(atMs) ? new Date(atMs).toISOString() : undefined),
  })

const QUEUE_COLUMNS: readonly Column<Queue>[] = [
  nameColumn<Queue>(queueKey, {
    fields: ['name', 'vhost'],
    cell: (queue) => (
      <>
        <ShortenedLink to={queueKey(queue)} name={queue.name} />
        <InVhost vhost={queue.vhost} />
      </>
    ),
  }),
  textColumn('vhost', 'Vhost', { cell: ({ vhost }) => <Clipped text={vhost} /> }),
  textColumn('type', 'Type', {
    fields: ['type', 'durable', 'auto_delete', 'exclusive', 'arguments', ...DEAD_LETTER_FIELDS],
    cell: (queue) => <TypeAndFeatures queue={queue} />,
  }),
  textColumn('policy', 'Policy', {
    fields: ['policy', 'operator_policy'],
    isExtra: true,
    cell: ({ policy, operator_policy }) => <Clipped text={[policy, operator_policy].filter(Boolean).join(', ')} />,
  }),
  stateColumn({
    fields: ['state', 'paused', 'findings'],
    cell: (queue) => <QueueHealth queue={queue} />,
    text: stateOf,
  }),
  textColumn('node', 'Replicas', {
    fields: ['node', 'slave_nodes', 'synchronised_slave_nodes', 'members', 'online', 'findings'],
    cell: (queue) => <Replicas queue={queue} />,
  }),
  countColumn('messages_ready', 'Ready', {
    isMain: true,
    fields: ['messages_ready', 'last_known_size'],
    cell: (queue) => <Ready queue={queue} />,
  }),
  countColumn('messages_unacknowledged', 'Unacked'),
  countColumn('messages_delayed', 'Delayed', { isExtra: true }),
  countColumn('message_groups', 'Groups', { isExtra: true }),
  countColumn('messages_deduplicated', 'Duplicates', { isExtra: true }),
  countColumn('messages', 'Total', { isExtra: true }),
  {
    id: 'trend',
    title: 'Trend',
    fields: ['messages', 'messages_details.samples.sample'],
    query: historyQuery(['lengths'], 'minute'),
    cell: (queue) => <Sparkline values={trendOf(queue)} />,
  },
  rate('publish', 'Incoming'),
  rate('deliver_get', 'Outgoing'),
  { ...rate('ack', 'Acked'), isExtra: true },
  countColumn('consumers', 'Consumers'),
  countColumn('oldest_message_age_seconds', 'Oldest', {
    id: 'oldest',
    cell: ({ oldest_message_age_seconds: age }) => (isKnown(age) ? durationText(age * 1000) : '–'),
  }),
  countColumn('idle_seconds', 'Idle', {
    id: 'idle',
    isExtra: true,
    fields: ['idle_seconds', 'last_publish_at', 'last_delivery_at'],
    cell: idleText,
  }),
  lastUse('last_publish_at', 'Last publish'),
  lastUse('last_delivery_at', 'Last delivery'),
  countColumn('message_bytes', 'Size', { isExtra: true, cell: ({ message_bytes }) => bytesText(message_bytes) }),
  countColumn('memory', 'Memory', { isExtra: true, cell: ({ memory }) => bytesText(memory) }),
]

/** `messages` is absent if the leader did not respond. A missing counter otherwise means zero. */
function queueRate({ messages, message_stats: stats }: Queue, counter: string): number | undefined {
  return messages === undefined ? undefined : rateOrZero(stats, counter)
}

export function QueueRate({ queue, counter }: { readonly queue: Queue; readonly counter: string }): JSX.Element {
  const whyUnknown = queue.messages === undefined ? 'Unknown: the queue’s leader is not responding.' : undefined
  return <PerSecond of={queueRate(queue, counter)} whyUnknown={whyUnknown} />
}

/** A queue that is down shows its last known length in parentheses. */
function Ready({ queue: { messages_ready: ready, last_known_size: size } }: { readonly queue: Queue }): JSX.Element {
  if (size === undefined) return <Count of={ready} />
  return (
    <span class="quiet" title={`Last known size: ${counted(size.messages, 'message')}, ${bytesText(size.bytes)}`}>
      ({countText(size.messages)})
    </span>
  )
}

interface ReplicaCount {
  readonly inSync: number
  readonly all: number
}

/** Excludes the leader. Returns undefined for an unreplicated queue. */
function replicasOf(queue: Queue): ReplicaCount | undefined {
  const { members, online, slave_nodes: mirrors, synchronised_slave_nodes: inSync } = queue
  if (members !== undefined) return { all: members.length - 1, inSync: Math.max(0, (online?.length ?? 0) - 1) }
  return mirrors === undefined ? undefined : { all: mirrors.length, inSync: inSync?.length ?? 0 }
}

function Replicas({ queue }: { readonly queue: Queue }): JSX.Element {
  const count = replicasOf(queue)
  const { node: leader = '' } = queue
  // A mirror on a node that is down is not listed, so the counts alone would look healthy.
  const isComplete =
    count?.inSync === count?.all &&
    queue.findings?.some(({ type }) => type === 'replicas_out_of_sync' || type === 'queue_unavailable') !== true
  return (
    <span class="tags">
      <Clipped
        text={shortNodeName(
          leader,
          nodes.value.map(({ name }) => name),
        )}
        whole={leader}
      />
      {count === undefined ? null : (
        <Tag
          text={count.inSync === count.all ? `+${count.all}` : `+${count.inSync}/${count.all}`}
          tone={isComplete ? 'good' : 'bad'}
          title={`${count.inSync} of ${count.all} other replicas are in sync`}
        />
      )}
    </span>
  )
}

/**
 * The API reports a paused queue as running, because it accepts messages. Without a quorum, this node cannot determine
 * whether a queue still serves its clients.
 */
export function stateOf({ state, paused }: Queue): string | undefined {
  if (state === 'running' && availability.value?.has_quorum === false) return 'unknown'
  return paused === true && state === 'running' ? 'paused' : state
}

/** A running queue shows its most severe finding instead of its state. The width is fixed, so that rows do not shift. */
function QueueHealth({ queue }: { readonly queue: Queue }): JSX.Element {
  const { findings = [] } = queue
  const [worst] = findings
  const state = stateOf(queue)
  return (
    <div class="health" title={findings.map(({ type, code }) => findingLabel(type ?? code)).join(', ') || undefined}>
      {worst === undefined || worst.type === 'queue_unavailable' || state === 'syncing' || state === 'paused' ? (
        <State state={state} />
      ) : (
        <span class={`state ${worst.severity === 'error' ? 'bad' : 'fair'}`}>
          <span>{findingLabel(worst.type ?? worst.code)}</span>
        </span>
      )}
    </div>
  )
}

const INTERNAL_CHOICES = [
  ['', 'internal queues hidden'],
  ['shown', 'internal queues shown'],
] as const

const IDLE_CHOICES = [
  ['', 'any activity'],
  ['3600', 'idle 1 hour'],
  ['86400', 'idle 1 day'],
  ['604800', 'idle 7 days'],
  ['2592000', 'idle 30 days'],
] as const

/** A list of idle queues shows their times. They replace these columns, so that the list fits a laptop’s screen. */
const HIDDEN_WHEN_IDLE = ['node', 'messages_unacknowledged', 'trend', 'publish', 'deliver_get', 'oldest']
const IDLE_COLUMNS = QUEUE_COLUMNS.map((column) => {
  if (HIDDEN_WHEN_IDLE.includes(column.id)) return { ...column, isExtra: true }
  return ['idle', 'last_publish_at', 'last_delivery_at'].includes(column.id) ? { ...column, isExtra: false } : column
})

export function QueuesPage(): JSX.Element {
  const idleSeconds = address.value.query['idle']
  return (
    <>
      <ListPage<Queue>
        dependsOn={['vhosts']}
        noun="queue"
        title="Queues"
        path={withQuery(vhostPath('queues'), {
          hide_internal: address.value.query['internal'] === 'shown' ? undefined : true,
          min_idle_seconds: idleSeconds,
        })}
        isPaged
        isOneLine
        columns={idleSeconds === undefined ? QUEUE_COLUMNS : IDLE_COLUMNS}
        keyOf={queueKey}
        nameOf={({ name }) => name}
        fields={['name', 'vhost', 'state', 'messages', 'messages_unacknowledged', 'consumers']}
        actions={
          mayAccess('configure', address.value.query['vhost']) ? <FormLink form="add">Add a queue</FormLink> : null
        }
        bulk={(queues, keep) => (
          <>
            {queues.some(({ vhost }) => mayAccess('read', vhost)) ? (
              <button type="button" onClick={() => confirmBulkAction('Purge', queues, keep)}>
                Purge
              </button>
            ) : null}
            {queues.some(({ vhost }) => mayAccess('configure', vhost)) ? (
              <button type="button" class="danger" onClick={() => confirmBulkAction('Delete', queues, keep)}>
                Delete
              </button>
            ) : null}
          </>
        )}
        filters={
          <>
            <VhostChoice />
            <AddressChoice name="internal" label="Internal queues" preset="" values={INTERNAL_CHOICES} />
            <AddressChoice name="idle" label="Idle time" preset="" values={IDLE_CHOICES} />
          </>
        }
        empty={
          <p>{idleSeconds === undefined ? 'No queues yet.' : 'No queue is known to have been idle for that long.'}</p>
        }
      />
      <FormSlot form="add" isAllowed={mayAccess('configure', address.value.query['vhost'])}>
        <QueueForm />
      </FormSlot>
    </>
  )
}

const NEW_TYPES = [...QUEUE_TYPES, ['stream', 'stream: a replicated log that consumers can replay']] as const
type QueueType = (typeof NEW_TYPES)[number][0]

function QueueForm(): JSX.Element {
  const [vhost, setVhost] = useVhost('configure')
  const [name, setName] = useState(address.value.query['of'] ?? '')
  const [type, setType] = useState<QueueType>('classic')
  const [isDurable, setDurable] = useState(true)
  const [isAutoDelete, setAutoDelete] = useState(false)
  const [node, setNode] = useState('')
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const given = argumentTable(rows)
  const table = { ...(type === 'classic' ? {} : { 'x-queue-type': type }), ...(given.ok ? given.table : {}) }
  const body = {
    durable: isDurable || type !== 'classic',
    auto_delete: isAutoDelete && type === 'classic',
    arguments: table,
    ...(node === '' ? {} : { node }),
  }
  const running = nodes.value.filter((one) => one.running === true).map((one) => [one.name, one.name] as const)
  return (
    <Panel title="Add a queue">
      <Form
        action="Add queue"
        request={{ method: 'PUT', path: apiPath('queues', vhost, name), body }}
        problem={given.ok ? conflictOf(body, { type, rows }) : given.problem}
        onDone={() => go(hashOf(['queues', vhost, name]))}
      >
        <VhostField vhost={vhost} access="configure" onChange={setVhost} />
        <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
        <ChoiceField label="Type" apiKey="x-queue-type" value={type} values={NEW_TYPES} onChange={setType} />
        {type !== 'classic' ? null : (
          <>
            <CheckField
              label="Durable"
              apiKey="durable"
              help="The queue and its persistent messages survive a broker restart."
              value={isDurable}
              onChange={setDurable}
            />
            <CheckField
              label="Auto-delete"
              apiKey="auto_delete"
              help="Deletes the queue when its last consumer is cancelled."
              value={isAutoDelete}
              onChange={setAutoDelete}
            />
          </>
        )}
        {running.length < 2 ? null : (
          <ChoiceField
            label="Leader"
            apiKey="node"
            value={node}
            values={[['', 'any node'], ...running]}
            onChange={setNode}
          />
        )}
        <ArgumentEditor
          legend="Arguments"
          known={type === 'stream' ? STREAM_ARGUMENTS : QUEUE_ARGUMENTS}
          type={type}
          rows={rows}
          onChange={setRows}
        />
      </Form>
    </Panel>
  )
}
