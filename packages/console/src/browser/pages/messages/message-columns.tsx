/** What a list says of messages. */
import type { Column } from '../../parts/list/column.ts'
import { Name, Tag } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import { bytesText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { deathsOf } from './death-path.ts'
import { headersOf, holderText, type MessageItem } from './message-shape.ts'

/** A delayed message leaves the queue of its exchange when it expires there. */
const DUE: Column<MessageItem> = {
  id: 'due',
  title: 'Due',
  fields: [],
  isMain: true,
  cell: ({ expires }) => <At ms={expires ?? undefined} />,
}

const DEATH: Column<MessageItem> = {
  id: 'death',
  title: 'Why it is here',
  fields: [],
  cell: (item) => {
    const last = deathsOf(headersOf(item)).at(-1)
    return last === undefined ? null : <Name text={`${last.how} in ${last.queue}`} />
  },
}

const ID: Column<MessageItem> = {
  id: 'id',
  title: 'Id',
  fields: [],
  cell: ({ properties }) => <Name text={String(properties['message_id'] ?? '')} />,
}

export function isDeadLetter(item: MessageItem): boolean {
  return headersOf(item)['x-death'] !== undefined
}

interface Shown {
  readonly items: readonly MessageItem[]
  /** They wait for their time, for an exchange. */
  readonly areDelayed: boolean
  readonly hrefOf: (index: number) => string
}

/** Without those that say nothing of these. */
export function messageColumns({ items, areDelayed, hrefOf }: Shown): readonly Column<MessageItem>[] {
  const has = (property: string): boolean => items.some(({ properties }) => properties[property] !== undefined)
  return commonColumns(hrefOf).flatMap((column) => {
    if (column.id === 'state') return areDelayed ? [DUE] : items.some(isDeadLetter) ? [column, DEATH] : [column]
    if (column.id !== 'type') return [column]
    return [...(has('content_type') ? [column] : []), ...(has('message_id') ? [ID] : [])]
  })
}

function commonColumns(hrefOf: (index: number) => string): readonly Column<MessageItem>[] {
  return [
    {
      id: 'index',
      title: 'Index',
      fields: [],
      isHead: true,
      cell: ({ index }) => (
        <a class="whole" href={hrefOf(index)}>
          {String(index)}
        </a>
      ),
    },
    {
      id: 'state',
      title: 'State',
      fields: [],
      cell: ({ state, held_by: holder, due, redelivered }) => (
        <span class="tags">
          {state === 'ready' || state === 'scheduled' ? (
            state
          ) : state === 'unacked' ? (
            <Tag text="held" tone="fair" title={holderText(holder)} />
          ) : state === 'delayed' ? (
            <Tag text={`rests ${durationText(Math.max(0, (due ?? 0) - Date.now()))}`} tone="quiet" />
          ) : (
            <Tag text="leaving" tone="quiet" />
          )}
          {redelivered ? <Tag text="was out before" tone="quiet" /> : null}
        </span>
      ),
    },
    {
      id: 'age',
      title: 'Age',
      fields: [],
      isNumber: true,
      isMain: true,
      cell: ({ arrived }) => (arrived === null ? '–' : durationText(Math.max(0, Date.now() - arrived))),
    },
    {
      id: 'exchange',
      title: 'Exchange',
      fields: [],
      cell: ({ exchange }) => (exchange === '' ? <span class="quiet">default</span> : <Name text={exchange} />),
    },
    { id: 'key', title: 'Routing key', fields: [], isMain: true, cell: ({ routing_key: key }) => <Name text={key} /> },
    {
      id: 'type',
      title: 'Type',
      fields: [],
      cell: ({ properties }) => <Name text={String(properties['content_type'] ?? '')} />,
    },
    {
      id: 'body',
      title: 'Body',
      fields: [],
      cell: ({ payload, payload_encoding: encoding }) =>
        encoding === 'string' ? (
          <span class="glimpse">
            <Name text={payload} />
          </span>
        ) : (
          <span class="quiet">octets</span>
        ),
    },
    { id: 'size', title: 'Size', fields: [], isNumber: true, cell: ({ payload_bytes: bytes }) => bytesText(bytes) },
  ]
}
