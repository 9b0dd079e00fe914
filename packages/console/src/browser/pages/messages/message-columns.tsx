import type { Column } from '../../parts/list/column.tsx'
import { Name, Tag } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import { bytesText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { deathsOf } from './death-path.ts'
import { headersOf, holderText, type MessageItem } from './message-shape.ts'

/** A delayed message is routed when it expires from its exchange's storage queue. */
const DUE: Column<MessageItem> = {
  id: 'due',
  title: 'Due',
  isMain: true,
  cell: ({ expires }) => <At ms={expires ?? undefined} />,
}

const DEATH: Column<MessageItem> = {
  id: 'death',
  title: 'Dead-letter reason',
  cell: (item) => {
    const last = deathsOf(headersOf(item)).at(-1)
    return last === undefined ? null : <Name text={`${last.queue}: ${last.how}`} />
  },
}

const ID: Column<MessageItem> = {
  id: 'id',
  title: 'Message ID',
  cell: ({ properties }) => <Name text={String(properties['message_id'] ?? '')} />,
}

export function isDeadLetter(item: MessageItem): boolean {
  return headersOf(item)['x-death'] !== undefined
}

interface Shown {
  readonly items: readonly MessageItem[]
  /** Whether the messages belong to a delayed exchange. */
  readonly areDelayed: boolean
  readonly hrefOf: (index: number) => string
}

/** Omits columns that would be empty for these messages. */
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
      cell: ({ state, held_by: holder, due, redelivered }) => (
        <span class="tags">
          {state === 'ready' || state === 'scheduled' ? (
            state
          ) : state === 'unacked' ? (
            <Tag text="unacked" tone="fair" title={holderText(holder)} />
          ) : state === 'delayed' ? (
            <Tag text={`retry in ${durationText(Math.max(0, (due ?? 0) - Date.now()))}`} tone="quiet" />
          ) : (
            <Tag text="dead-lettering" tone="quiet" />
          )}
          {redelivered ? <Tag text="redelivered" tone="quiet" /> : null}
        </span>
      ),
    },
    {
      id: 'age',
      title: 'Age',
      isNumber: true,
      isMain: true,
      cell: ({ arrived }) => (arrived === null ? '–' : durationText(Math.max(0, Date.now() - arrived))),
    },
    {
      id: 'exchange',
      title: 'Exchange',
      cell: ({ exchange }) => (exchange === '' ? <span class="quiet">default</span> : <Name text={exchange} />),
    },
    { id: 'key', title: 'Routing key', isMain: true, cell: ({ routing_key: key }) => <Name text={key} /> },
    {
      id: 'type',
      title: 'Type',
      cell: ({ properties }) => <Name text={String(properties['content_type'] ?? '')} />,
    },
    {
      id: 'body',
      title: 'Body',
      cell: ({ payload, payload_encoding: encoding }) =>
        encoding === 'string' ? (
          <span class="glimpse">
            <Name text={payload} />
          </span>
        ) : (
          <span class="quiet">binary</span>
        ),
    },
    { id: 'size', title: 'Size', isNumber: true, cell: ({ payload_bytes: bytes }) => bytesText(bytes) },
  ]
}
