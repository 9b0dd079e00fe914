/** The pending transactions of a transactional exchange. */
import type { ObjectName, TransactionList, TransactionRow, TransactionView } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath } from '../../state/api.ts'
import type { Live } from '../../state/live.ts'
import { useLive } from '../../state/live.ts'
import { counted, countText } from '../../text/amounts.ts'

type Message = Extract<TransactionView, { state: 'pending' }>['items'][number]

const DECISIONS = {
  commit: ['Commit', 'The messages will be routed. Commit only if the database has committed this transaction.'],
  rollback: ['Roll back', 'A later commit will be refused.'],
} as const

const MESSAGE_COLUMNS: readonly Column<Message>[] = [
  { id: 'key', title: 'Routing key', isMain: true, cell: ({ routing_key: key }) => <Name text={key} /> },
  { id: 'arrived', title: 'Published', cell: ({ arrived }) => <At ms={arrived} /> },
  { id: 'bytes', title: 'Bytes', cell: ({ payload_bytes: bytes }) => countText(bytes) },
  { id: 'payload', title: 'Body', isMain: true, cell: ({ payload }) => <Name text={payload} /> },
]

interface TabProps {
  readonly exchange: ObjectName
  readonly list: Live<TransactionList>
  readonly mayDecide: boolean
}

export function TransactionsTab({ exchange, list: { value, error }, mayDecide }: TabProps): JSX.Element {
  const [shownId, show] = useState<string | undefined>(undefined)
  if (value === undefined) return <LoadState value={value} error={error} what="transactions" />
  const { items, pending, backlog } = value
  const actions = (row: TransactionRow): JSX.Element => (
    <>
      <button type="button" class="plain small" onClick={() => show(row.id)}>
        Inspect
      </button>
      {(mayDecide ? (['commit', 'rollback'] as const) : []).map((outcome) => (
        <button key={outcome} type="button" class="plain small" onClick={() => confirmDecision(exchange, row, outcome)}>
          {DECISIONS[outcome][0]}
        </button>
      ))}
    </>
  )
  const columns: readonly Column<TransactionRow>[] = [
    { id: 'id', title: 'Transaction', isMain: true, isHead: true, cell: ({ id }) => <Name text={id} /> },
    { id: 'since', title: 'Pending since', cell: ({ since }) => <At ms={since} /> },
    { id: 'messages', title: 'Messages', cell: ({ messages }) => countText(messages) },
    { id: 'checks', title: 'Checks', cell: ({ checks }) => countText(checks) },
    { id: 'actions', title: 'Actions', isMain: true, cell: actions },
  ]
  return (
    <>
      {backlog === 0 ? null : <p class="lead">Decided and waiting for a queue: {counted(backlog, 'message')}.</p>}
      {pending > items.length ? <p class="lead">The oldest {countText(items.length)} are shown.</p> : null}
      {items.some(({ id }) => id === shownId) ? (
        <Messages key={shownId} exchange={exchange} id={shownId ?? ''} />
      ) : null}
      <Table
        label="Transactions"
        columns={columns}
        rows={items}
        keyOf={({ id }) => id}
        empty="No pending transactions."
        dependsOn={[]}
      />
    </>
  )
}

function Messages({ exchange, id }: { readonly exchange: ObjectName; readonly id: string }): JSX.Element {
  const { value } = useLive<TransactionView>(pathOf(exchange, id), false)
  const rows = value?.state === 'pending' ? value.items : []
  return (
    <Section title={`Messages of ${id}`}>
      <Table label="Messages" columns={MESSAGE_COLUMNS} rows={rows} keyOf={({ index }) => String(index)} />
    </Section>
  )
}

function pathOf({ vhost, name }: ObjectName, id: string): string {
  return apiPath('exchanges', vhost, name, 'transactions', id)
}

function confirmDecision(exchange: ObjectName, { id }: TransactionRow, outcome: keyof typeof DECISIONS): void {
  const [verb, consequence] = DECISIONS[outcome]
  confirmAction({
    title: `${verb} transaction ${id}?`,
    vhost: exchange.vhost,
    lines: [consequence],
    button: `${verb} transaction`,
    steps: [{ name: id, request: { method: 'POST', path: pathOf(exchange, id), body: { outcome } } }],
  })
}
