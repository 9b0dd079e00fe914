/** The page of a node that is down: its unavailable queues, and what removing the node would delete. */
import type { Effects, UnavailableQueue, UnavailableQueues } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Section } from '../../parts/facts.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { QueueLink, Tag, TextList } from '../../parts/name.tsx'
import { Failure, LoadState, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { bytesText, countText } from '../../text/amounts.ts'

const COLUMNS: readonly Column<UnavailableQueue>[] = [
  { id: 'name', title: 'Queue', isHead: true, cell: ({ vhost, name }) => <QueueLink vhost={vhost} name={name} /> },
  {
    id: 'removal',
    title: 'If the node is removed',
    isMain: true,
    cell: ({ only_replica: isOnly }) =>
      isOnly ? <Tag text="deleted" tone="bad" /> : <Tag text="may lose messages" tone="fair" />,
  },
  numberColumn('messages', 'Last known length', ({ last_known_size: size }) => countText(size?.messages), {
    isMain: true,
  }),
  numberColumn('bytes', 'Last known size', ({ last_known_size: size }) => bytesText(size?.bytes)),
  numberColumn('measured', 'Measured', ({ last_known_size: size }) => <At ms={size?.measured_at} />),
]

/** The same sentences as those of `ctl forget_cluster_node --dry-run`. */
function RemovalEffects({ name }: { readonly name: string }): JSX.Element {
  const { value, error } = useLive<Effects>(apiPath('nodes', name, 'removal'))
  return (
    <Section title="If the node is removed">
      <LoadState value={value} error={error} what="the effects of the removal" />
      {value === undefined ? null : <TextList lines={value.summary} look="goes" />}
    </Section>
  )
}

export function StoppedNode({ name }: { readonly name: string }): JSX.Element {
  const { value, error } = useLive<UnavailableQueues>(apiPath('nodes', name, 'unavailable-queues'))
  return (
    <>
      <Notice tone="bad" title="This node is not running.">
        <p>Start the node. Queues without a replica on another node are unavailable until then.</p>
        <p>
          If the node is lost for good, remove it with <code>ctl forget_cluster_node</code>. Export the definitions
          first, so that you can declare deleted queues again.
        </p>
      </Notice>
      <RemovalEffects name={name} />
      {error === undefined || error.status === 0 ? null : <Failure error={error} what="unavailable queues" />}
      {value === undefined ? null : (
        <Section title={`Unavailable queues (${countText(value.total)})`}>
          <Table
            label="Unavailable queues"
            columns={COLUMNS}
            rows={value.queues}
            keyOf={({ vhost, name: queue }) => JSON.stringify([vhost, queue])}
            empty="None."
            dependsOn={['vhosts']}
          />
          {value.queues.length < value.total ? (
            <p class="quiet">The list has only the longest queues of your vhosts.</p>
          ) : null}
        </Section>
      )}
    </>
  )
}
