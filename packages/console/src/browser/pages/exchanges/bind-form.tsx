/** Binds a queue or exchange to an exchange. The current page supplies one end of the binding. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { useKnownNames } from '../../parts/form/known-names.ts'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { apiPath } from '../../state/api.ts'

interface BindProps {
  readonly vhost: string
  /** Exactly one of `from` and `toQueue` is set. */
  readonly from?: string
  readonly toQueue?: string
}

type Kind = 'queue' | 'exchange'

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
      <Form action="Bind" request={request} problem={table.ok ? undefined : table.problem} onDone={closeForm}>
        {from === undefined ? (
          <TextField label="From exchange" value={other} onChange={setOther} known={known} isRequired />
        ) : (
          <>
            <ChoiceField label="Destination type" value={kind} values={KINDS} onChange={setKind} />
            <TextField label="Name" value={other} onChange={setOther} known={known} isRequired />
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
