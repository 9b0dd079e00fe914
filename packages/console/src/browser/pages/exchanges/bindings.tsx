/** Lists, removes and adds the bindings of a queue or exchange. */

import type { Binding } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction, deleteStep } from '../../parts/confirmation.tsx'
import { Arguments } from '../../parts/facts.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField, useKnownNames } from '../../parts/form/fields.tsx'
import { Form, Panel } from '../../parts/form/form.tsx'
import type { Column } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import type { Live } from '../../state/live.ts'
import { exchangePart, hashOf } from '../../text/address.ts'

interface BindingTableProps {
  readonly live: Live<readonly Binding[]>
  /** The end to list. The current page is the other end. */
  readonly end: 'source' | 'destination'
  /** Whether the user's permissions on the current page's object allow unbinding. */
  readonly mayUnbind: boolean
}

export function BindingTable({ live, end, mayUnbind }: BindingTableProps): JSX.Element {
  const { value: bindings, error } = live
  if (bindings === undefined) return error === undefined ? <Loading /> : <Failure error={error} what="bindings" />
  if (bindings.length === 0) return <p class="quiet">None.</p>
  const columns: readonly Column<Binding>[] = [
    {
      id: 'end',
      title: end === 'source' ? 'From' : 'To',
      isHead: true,
      cell: end === 'source' ? Source : Destination,
    },
    { id: 'key', title: 'Routing key', isMain: true, cell: ({ routing_key: key }) => <Name text={key} /> },
    {
      id: 'arguments',
      title: 'Arguments',
      cell: ({ arguments: table }) => (Object.keys(table).length === 0 ? null : <Arguments table={table} />),
    },
    {
      id: 'unbind',
      title: '',
      isMain: true,
      cell: (binding) =>
        binding.source === '' || !mayUnbind ? null : (
          <button type="button" class="plain small" onClick={() => confirmUnbind(binding)}>
            Unbind
          </button>
        ),
    },
  ]
  return <Table label="Bindings" columns={columns} rows={bindings} keyOf={bindingKey} />
}

function bindingKey({ source, destination, destination_type: type, properties_key: key }: Binding): string {
  return JSON.stringify([source, type, destination, key])
}

function Source({ vhost, source }: Binding): JSX.Element {
  return source === '' ? (
    <span>default exchange</span>
  ) : (
    <ObjectLink to={hashOf(['exchanges', vhost, source])} name={source} />
  )
}

function Destination({ vhost, destination, destination_type: type }: Binding): JSX.Element {
  const to = type === 'queue' ? ['queues', vhost, destination] : ['exchanges', vhost, exchangePart(destination)]
  return (
    <>
      <ObjectLink to={hashOf(to)} name={destination} /> <span class="quiet">{type}</span>
    </>
  )
}

function confirmUnbind({
  vhost,
  source,
  destination,
  destination_type: type,
  routing_key: key,
  properties_key,
}: Binding): void {
  const kind = type === 'queue' ? 'q' : 'e'
  confirmAction({
    title: `Unbind ${destination} from ${source}?`,
    vhost,
    lines: [`Messages with the routing key “${key}” will no longer be routed by this binding`],
    button: 'Unbind',
    steps: [deleteStep(destination, apiPath('bindings', vhost, 'e', source, kind, destination, properties_key))],
  })
}

interface BindProps {
  readonly vhost: string
  /** Exactly one of `from` and `toQueue` is set. */
  readonly from?: string
  readonly toQueue?: string
}

type Kind = 'queue' | 'exchange'

/** The current page supplies one end of the binding. */
export function BindForm({ vhost, from, toQueue }: BindProps): JSX.Element {
  const [other, setOther] = useState('')
  const [kind, setKind] = useState<Kind>('queue')
  const [key, setKey] = useState('')
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const list = from === undefined || kind === 'exchange' ? 'exchanges' : 'queues'
  const known = useKnownNames(list, vhost, other)
  const table = argumentTable(rows)
  const [source, target] = from === undefined ? [other, toQueue ?? ''] : [from, other]
  const request = {
    method: 'POST' as const,
    path: apiPath('bindings', vhost, 'e', source, toQueue !== undefined || kind === 'queue' ? 'q' : 'e', target),
    body: { routing_key: key, arguments: table.ok ? table.table : {} },
  }
  return (
    <Panel title={from === undefined ? `Bind ${toQueue}` : `Bind to ${from}`}>
      <Form action="Bind" request={request} problem={table.ok ? undefined : table.problem}>
        {from === undefined ? (
          <TextField
            label="From exchange"
            field="exchange"
            value={other}
            onChange={setOther}
            known={known}
            isRequired
          />
        ) : (
          <>
            <ChoiceField label="Destination type" value={kind} values={KINDS} onChange={setKind} />
            <TextField label="Name" field={kind} value={other} onChange={setOther} known={known} isRequired />
          </>
        )}
        <TextField
          label="Routing key"
          apiKey="routing_key"
          help="For a topic exchange, * matches one word and # matches zero or more words."
          value={key}
          onChange={setKey}
        />
        <ArgumentEditor legend="Arguments" known={HEADERS} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

const KINDS = [
  ['queue', 'Queue'],
  ['exchange', 'Exchange'],
] as const

const HEADERS = [
  {
    name: 'x-match',
    title: 'Header match mode',
    kind: 'text' as const,
    choices: ['all', 'any'],
    help: 'For a headers exchange. The other arguments are the headers to match.',
  },
]
