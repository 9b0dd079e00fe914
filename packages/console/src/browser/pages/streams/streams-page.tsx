/** Super streams with their partitions, and the lag of all consumer groups. A single stream has the page of a queue. */

import type { ObjectName, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Section, Stats } from '../../parts/facts.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, Panel } from '../../parts/form/form.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import {
  type Column,
  countColumn,
  nameColumn,
  numberColumn,
  rateColumn,
  relevantColumns,
  stateColumn,
  textColumn,
} from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Tag } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { mayAccess, usePermissions } from '../../state/permissions.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, countText } from '../../text/amounts.ts'
import { ctlWords } from '../../text/shell.ts'
import { STREAM_ARGUMENTS } from '../policies/known-arguments.ts'
import { StreamGroups } from './stream-groups.tsx'

type SuperStream<Partition> = ObjectName & { readonly partitions: readonly Partition[] }
type Partition = Queue & { readonly binding_key: string; readonly disk_bytes?: number }

const pathOf = (...names: readonly string[]): string => apiPath('stream', 'super-streams', ...names)

const SUPER_STREAM_COLUMNS: readonly Column<SuperStream<string>>[] = [
  nameColumn(({ vhost, name }) => hashOf(['streams', vhost, name])),
  textColumn('vhost', 'Virtual host'),
  numberColumn('partitions', 'Partitions', ({ partitions }) => countText(partitions.length), { isMain: true }),
]

export function StreamsPage(): JSX.Element {
  const { value, error } = useLive<readonly SuperStream<string>[]>(pathOf())
  return (
    <>
      <header class="page-head">
        <h1>Streams</h1>
        <div class="actions">{mayAccess('configure') ? <FormLink form="add">Add a super stream</FormLink> : null}</div>
      </header>
      <p class="lead quiet">
        Single streams and partitions are listed with the <a href={hashOf(['queues'])}>queues</a>.
      </p>
      <Section title="Super streams">
        <LoadState value={value} error={error} what="super streams" />
        {value === undefined ? null : (
          <Table
            label="Super streams"
            columns={relevantColumns(SUPER_STREAM_COLUMNS)}
            rows={value}
            keyOf={({ vhost, name }) => JSON.stringify([vhost, name])}
            empty="No super streams yet."
            dependsOn={['vhosts']}
          />
        )}
      </Section>
      <StreamGroups />
      <FormSlot form="add" isAllowed={mayAccess('configure')}>
        <SuperStreamForm />
      </FormSlot>
    </>
  )
}

const PARTITION_COLUMNS: readonly Column<Partition>[] = [
  nameColumn(({ vhost, name }) => hashOf(['queues', vhost, name])),
  textColumn('binding_key', 'Binding key'),
  stateColumn(),
  textColumn('node', 'Leader'),
  numberColumn(
    'replicas',
    'Replicas online',
    ({ online = [], members = [] }) => `${online.length} of ${members.length}`,
  ),
  countColumn('messages', 'Messages', { isMain: true }),
  numberColumn('size', 'On disk', ({ disk_bytes: bytes }) => bytesText(bytes)),
  rateColumn('publish', 'Incoming'),
  countColumn('consumers', 'Consumers'),
]

export function SuperStreamPage({ vhost, name }: ObjectName): JSX.Element {
  const { value, error } = useLive<SuperStream<Partition>>(pathOf(vhost, name))
  const permissions = usePermissions('exchanges', vhost, value?.name)
  const sum = (field: 'messages' | 'disk_bytes'): number =>
    value?.partitions.reduce((total, partition) => total + (partition[field] ?? 0), 0) ?? 0
  const actions =
    value === undefined || !permissions.configure ? null : (
      <>
        <FormLink form="grow">Add partitions</FormLink>
        <button type="button" class="danger" onClick={() => confirmDelete(value)}>
          Delete
        </button>
        <FormSlot form="grow" isAllowed={permissions.configure}>
          <GrowForm {...value} />
        </FormSlot>
      </>
    )
  return (
    <>
      <PageHead
        above={['Streams', hashOf(['streams'])]}
        name={name}
        tags={<Tag text="super stream" />}
        actions={actions}
      />
      <LoadState value={value} error={error} what={`super stream ${name}`} />
      {value === undefined ? null : (
        <>
          <Stats
            stats={[
              { name: 'Partitions', value: countText(value.partitions.length) },
              { name: 'Messages', value: countText(sum('messages')) },
              { name: 'On disk', value: bytesText(sum('disk_bytes')), note: 'without replicas' },
            ]}
          />
          <Section title="Partitions" actions={<a href={hashOf(['exchanges', vhost, name])}>Exchange</a>}>
            <Table label="Partitions" columns={PARTITION_COLUMNS} rows={value.partitions} keyOf={(row) => row.name} />
          </Section>
          <StreamGroups of={value} mayChange={mayAccess('read', vhost)} />
        </>
      )}
    </>
  )
}

function confirmDelete({ vhost, name }: SuperStream<Partition>): void {
  confirmAction({
    title: `Delete super stream ${name}?`,
    vhost,
    typed: name,
    button: `Delete super stream ${name}`,
    steps: [checkedDeleteStep(name, pathOf(vhost, name))],
    onSuccess: () => go(hashOf(['streams'])),
  })
}

function SuperStreamForm(): JSX.Element {
  const [vhost, setVhost] = useVhost('configure')
  const [name, setName] = useState('')
  const [partitions, setPartitions] = useState('3')
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const given = argumentTable(rows)
  const layout = /^\d+$/.test(partitions) ? { partitions: Number(partitions) } : { 'binding-keys': partitions }
  return (
    <Panel title="Add a super stream">
      <Form
        action="Add super stream"
        request={{
          method: 'PUT',
          path: pathOf(vhost, name),
          body: { ...layout, arguments: given.ok ? given.table : {} },
        }}
        problem={given.ok ? undefined : given.problem}
        onDone={() => go(hashOf(['streams', vhost, name]))}
      >
        <VhostField vhost={vhost} access="configure" onChange={setVhost} />
        <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
        <TextField
          label="Partitions"
          help="A number, or binding keys separated by commas."
          value={partitions}
          onChange={setPartitions}
          isTrimmed
          isRequired
        />
        <ArgumentEditor legend="Arguments of each partition" known={STREAM_ARGUMENTS} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

function GrowForm({ vhost, name, partitions }: SuperStream<Partition>): JSX.Element {
  const [total, setTotal] = useState(String(partitions.length * 2))
  const lines = [
    'Partitions cannot be removed again',
    'Stream protocol clients use the new ones after their next start',
  ]
  return (
    <Panel title="Add partitions">
      <Form
        action="Add partitions"
        request={{ method: 'POST', path: pathOf(vhost, name, 'partitions'), body: { partitions: Number(total) } }}
        ctl={ctlWords('grow_super_stream', [name, total], { vhost })}
        confirmation={() => ({
          title: `Grow ${name} to ${total} partitions?`,
          vhost,
          lines,
          button: 'Grow super stream',
        })}
      >
        <TextField
          label="New total"
          apiKey="partitions"
          help={`A multiple of ${partitions.length}.`}
          value={total}
          onChange={setTotal}
          isTrimmed
          isRequired
        />
      </Form>
    </Panel>
  )
}
