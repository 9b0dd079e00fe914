/** Who is connected to a queue. */
import type { JSX } from 'preact'
import { Count, PerSecond } from '../../../parts/amount.tsx'
import { Section } from '../../../parts/facts.tsx'
import type { Column } from '../../../parts/list/column.ts'
import { Table } from '../../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { apiPath, withQuery } from '../../../state/api.ts'
import { useLive } from '../../../state/live.ts'
import type { Connection, Consumer, Page, Queue, Rate } from '../../../state/shapes.ts'
import { hashOf } from '../../../text/address.ts'
import { durationText } from '../../../text/times.ts'
import { CONSUMER_COLUMNS, consumerKey } from '../../clients/consumer-columns.tsx'

export function QueueClients({ queue }: { readonly queue: Queue }): JSX.Element {
  const consumers = queue.consumer_details ?? []
  const nameOf = useApplications(queue.vhost)
  const heldBy = useHolders(queue)
  return (
    <>
      <Section title="Consumers">
        {consumers.length === 0 ? (
          <p class="quiet">Nobody consumes from this queue.</p>
        ) : (
          <Table
            label="Consumers"
            columns={[
              application<Consumer>(({ channel_details: channel }) => nameOf(channel?.connection_name)),
              ...CONSUMER_COLUMNS.filter(({ id }) => id !== 'queue' && id !== 'held'),
              ...held(heldBy),
            ]}
            rows={consumers}
            keyOf={consumerKey}
          />
        )}
      </Section>
      <Publishers queue={queue} nameOf={nameOf} />
    </>
  )
}

interface Holder {
  readonly channel: string
  readonly consumer_tag: string
  readonly messages: number
  readonly held_ms: number
}

type HeldBy = (consumer: Consumer) => Holder | undefined

/** What each consumer has, and has not acknowledged. */
function useHolders({ vhost, name }: Queue): HeldBy {
  const holders = useLive<readonly Holder[]>(apiPath('queues', vhost, name, 'holders')).value ?? []
  const byConsumer = new Map(holders.map((holder) => [JSON.stringify([holder.channel, holder.consumer_tag]), holder]))
  return (consumer) => byConsumer.get(consumerKey(consumer))
}

function held(heldBy: HeldBy): readonly Column<Consumer>[] {
  return [
    {
      ...{ id: 'held', title: 'Holds', fields: [], isNumber: true, isMain: true },
      cell: (consumer) => <Count of={heldBy(consumer)?.messages ?? 0} />,
    },
    {
      ...{ id: 'oldest', title: 'Oldest for', fields: [], isNumber: true },
      cell: (consumer) => {
        const holder = heldBy(consumer)
        return holder === undefined ? '–' : durationText(holder.held_ms)
      },
    },
  ]
}

interface Publisher {
  readonly channel: string
  readonly connection: string
  readonly user: string
  readonly exchange: string
  readonly routing_key: string
  readonly publish_details?: Rate
}

const PUBLISHERS: readonly Column<Publisher>[] = [
  {
    ...{ id: 'connection', title: 'Connection', fields: [], isHead: true },
    cell: ({ connection }) => <ObjectLink to={hashOf(['connections', connection])} name={connection} />,
  },
  { id: 'user', title: 'User', fields: [], cell: ({ user }) => user },
  {
    ...{ id: 'exchange', title: 'Through exchange', fields: [], isMain: true },
    cell: ({ exchange }) => (exchange === '' ? <span class="quiet">default</span> : <Name text={exchange} />),
  },
  { id: 'key', title: 'Last key', fields: [], cell: ({ routing_key: key }) => <Name text={key} /> },
  {
    ...{ id: 'rate', title: 'Publishes', fields: [], isNumber: true, isMain: true },
    cell: ({ publish_details: details }) => <PerSecond of={details?.rate} />,
  },
]

/** By what their channels sent last. */
type NameOf = (connection: string | undefined) => string

/** Connections that are asked for their names. */
const NAMED_MAX = 500

/** What clients call themselves, by connection; empty for those that do not. */
function useApplications(vhost: string): NameOf {
  const columns = 'name,user_provided_name'
  const path = withQuery(apiPath('vhosts', vhost, 'connections'), { page: 1, page_size: NAMED_MAX, columns })
  const found = useLive<Page<Connection>>(path, false).value?.items ?? []
  const names = new Map(found.map(({ name, user_provided_name: own = '' }) => [name, own]))
  return (connection = '') => names.get(connection) ?? ''
}

function application<Row>(nameOf: (row: Row) => string): Column<Row> {
  return {
    id: 'application',
    title: 'Application',
    fields: [],
    isMain: true,
    cell: (row) => (
      <b>
        <Name text={nameOf(row)} />
      </b>
    ),
  }
}

function Publishers({
  queue: { vhost, name },
  nameOf,
}: {
  readonly queue: Queue
  readonly nameOf: NameOf
}): JSX.Element | null {
  const publishers = useLive<readonly Publisher[]>(apiPath('queues', vhost, name, 'publishers')).value
  if (publishers === undefined) return null
  return (
    <Section title="Publishers">
      {publishers.length === 0 ? (
        <p class="quiet">Nobody who is connected has published to it last.</p>
      ) : (
        <Table
          label="Publishers"
          columns={[application<Publisher>(({ connection }) => nameOf(connection)), ...PUBLISHERS]}
          rows={publishers}
          keyOf={({ channel }) => channel}
        />
      )}
    </Section>
  )
}
