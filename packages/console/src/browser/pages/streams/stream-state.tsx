/** The parts of a queue's page that only a stream has: its offsets, its replicas, and truncation. */
import type { ActionOutput, ObjectName, Queue, streamStatus } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { PerSecond } from '../../parts/amount.tsx'
import { Stats } from '../../parts/facts.tsx'
import { TextField } from '../../parts/form/fields.tsx'
import { Form, Panel } from '../../parts/form/form.tsx'
import { type Column, countColumn, numberColumn, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath } from '../../state/api.ts'
import { rateOrZero } from '../../state/api-types.ts'
import { type Live, useLive } from '../../state/live.ts'
import { bytesText, countText } from '../../text/amounts.ts'
import { ctlWords } from '../../text/shell.ts'

type Status = ActionOutput<typeof streamStatus>
type Replica = Status['replicas'][number]

/** Loads nothing for a queue of another type. */
export function useStreamStatus({ vhost, name, type }: Queue): Live<Status> {
  return useLive<Status>(type === 'stream' ? apiPath('queues', vhost, name, 'stream') : undefined)
}

export function StreamStats({
  queue,
  status,
}: {
  readonly queue: Queue
  readonly status: Status | undefined
}): JSX.Element {
  const hasMessages = status !== undefined && status.committed_offset >= status.first_offset
  const offset = (name: string, value: number | undefined, ms: number | null | undefined) =>
    hasMessages ? { name, value: countText(value), note: <At ms={ms ?? undefined} /> } : { name, value: '–' }
  return (
    <Stats
      stats={[
        { name: 'Messages', value: countText(queue.messages) },
        offset('First offset', status?.first_offset, status?.first_time),
        offset('Last offset', status?.committed_offset, status?.last_time),
        { name: 'Consumers', value: countText(queue.consumers) },
        { name: 'Incoming', value: <PerSecond of={rateOrZero(queue.message_stats, 'publish')} /> },
        { name: 'Outgoing', value: <PerSecond of={rateOrZero(queue.message_stats, 'deliver_get')} /> },
        { name: 'On disk', value: bytesText(status?.disk_bytes) },
      ]}
    />
  )
}

const REPLICA_COLUMNS: readonly Column<Replica>[] = [
  textColumn('node', 'Node', { isHead: true }),
  { id: 'state', title: 'State', isMain: true, cell: replicaState },
  numberColumn('offset', 'Last offset', ({ offset }) => (offset === null || offset < 0 ? '–' : countText(offset)), {
    isMain: true,
  }),
  countColumn('readers', 'Readers'),
  numberColumn('size', 'On disk', ({ disk_bytes: bytes }) => bytesText(bytes)),
]

function replicaState({ role, in_sync: isInSync, offset, damaged }: Replica): JSX.Element {
  if (damaged.length > 0)
    return <span class="state bad">damaged at {damaged.map(({ from, to }) => `${from}–${to}`).join(', ')}</span>
  if (offset === null) return <span class="state bad">unreachable</span>
  return (
    <span class={`state ${isInSync ? 'good' : 'fair'}`}>
      {role === 'leader' ? role : isInSync ? 'in sync' : 'catching up'}
    </span>
  )
}

export function StreamReplicas({ value, error }: Live<Status>): JSX.Element {
  if (value === undefined) return <LoadState value={value} error={error} what="replicas" />
  return <Table label="Replicas" columns={REPLICA_COLUMNS} rows={value.replicas} keyOf={({ node }) => node} />
}

export function TruncateForm({ vhost, name }: ObjectName): JSX.Element {
  const [first, setFirst] = useState('')
  const body = /^\d+$/.test(first) ? { offset: Number(first) } : { time: first }
  return (
    <Panel title="Truncate the stream">
      <Form
        action="Truncate"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'truncate'), body }}
        ctl={ctlWords('truncate_stream', [name], { vhost, ['offset' in body ? 'offset' : 'time']: first })}
        effectsDialog={{ title: `Truncate ${name}?`, vhost, typed: name, button: `Truncate ${name}` }}
      >
        <TextField
          label="Keep messages from"
          help="An offset, or a time such as 2026-01-31T12:00Z."
          value={first}
          onChange={setFirst}
          isTrimmed
          isRequired
        />
      </Form>
    </Panel>
  )
}
