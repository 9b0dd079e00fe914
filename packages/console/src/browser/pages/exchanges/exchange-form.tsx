/** Adding an exchange. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { Panel } from '../../parts/form/panel.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { hashOf } from '../../text/address.ts'
import { EXCHANGE_ARGUMENTS } from '../rules/known-arguments.ts'
import { useVhost, VhostField } from '../vhost-choice.tsx'

const TYPES = [
  ['topic', 'topic: to bindings whose pattern matches the key'],
  ['direct', 'direct: to bindings with the same key'],
  ['fanout', 'fanout: to all bindings'],
  ['headers', 'headers: to bindings whose headers match'],
  ['x-consistent-hash', 'x-consistent-hash: to one, by the key'],
  ['x-local-random', 'x-local-random: to one random queue on the same node'],
  ['x-modulus-hash', 'x-modulus-hash: to one, by the key'],
  ['x-random', 'x-random: to any one'],
  ['x-delayed-message', 'x-delayed-message: later, after the time in a header'],
  ['x-message-deduplication', 'x-message-deduplication: to all, each id once'],
  ['x-recent-history', 'x-recent-history: to all, and the last ones to new bindings'],
] as const

/** Types that are refused without an argument: it is put into the form with them. */
const NEEDED: Readonly<Record<string, Omit<ArgumentRow, 'id'>>> = {
  'x-delayed-message': { name: 'x-delayed-type', kind: 'text', text: 'direct' },
  'x-message-deduplication': { name: 'x-cache-size', kind: 'count', text: '10000' },
}

function withNeeded(rows: readonly ArgumentRow[], type: string): readonly ArgumentRow[] {
  const needed = NEEDED[type]
  if (needed === undefined || rows.some(({ name }) => name === needed.name)) return rows
  return [...rows, { ...needed, id: Math.max(0, ...rows.map(({ id }) => id)) + 1 }]
}

export function ExchangeForm(): JSX.Element {
  const [vhost, setVhost] = useVhost('configure')
  const [name, setName] = useState('')
  const [type, setType] = useState<(typeof TYPES)[number][0]>('topic')
  const [isDurable, setDurable] = useState(true)
  const [isAutoDelete, setAutoDelete] = useState(false)
  const [isInternal, setInternal] = useState(false)
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const table = argumentTable(rows)
  const body = {
    type,
    durable: isDurable,
    auto_delete: isAutoDelete,
    internal: isInternal,
    arguments: table.ok ? table.table : {},
  }
  return (
    <Panel title="Add an exchange">
      <Form
        action="Add exchange"
        request={{ method: 'PUT', path: apiPath('exchanges', vhost, name), body }}
        problem={table.ok ? undefined : table.problem}
        onDone={() => go(hashOf(['exchanges', vhost, name]))}
      >
        <VhostField vhost={vhost} access="configure" onChange={setVhost} />
        <TextField label="Name" value={name} onChange={setName} isRequired />
        <ChoiceField
          label="Type"
          value={type}
          values={TYPES}
          onChange={(chosen) => {
            setType(chosen)
            setRows(withNeeded(rows, chosen))
          }}
        />
        <CheckField label="Durable" help="it is there again after a restart" value={isDurable} onChange={setDurable} />
        <CheckField label="Delete it with its last binding" value={isAutoDelete} onChange={setAutoDelete} />
        <CheckField
          label="Internal"
          help="only other exchanges bring messages"
          value={isInternal}
          onChange={setInternal}
        />
        <ArgumentEditor legend="Rules" known={EXCHANGE_ARGUMENTS} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
