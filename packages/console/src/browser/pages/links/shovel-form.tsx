/** Adding a shovel, and changing one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable, type KnownArgument, rowOf } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { apiPath } from '../../state/api.ts'
import type { Table } from '../../state/shapes.ts'
import { shownJson } from '../../text/shell.ts'
import { useVhost, VhostField } from '../vhost-choice.tsx'
import type { Parameter } from './shovel.ts'

type End = 'src' | 'dest'
type Kind = 'queue' | 'exchange'

interface EndDraft {
  readonly kind: Kind
  readonly name: string
  /** One, or several of which any will do, separated by spaces. */
  readonly uri: string
}

const KINDS = [
  ['queue', 'a queue'],
  ['exchange', 'an exchange'],
] as const
const KNOWN: readonly KnownArgument[] = [
  {
    name: 'ack-mode',
    title: 'A message is done',
    kind: 'text',
    choices: ['on-confirm', 'on-publish', 'no-ack'],
    help: 'when the other side has confirmed it; the others are faster, and lose messages when something dies',
  },
  {
    name: 'src-delete-after',
    title: 'It ends',
    kind: 'text',
    help: 'never; queue-length: when it has carried what was there; or after so many messages',
  },
  { name: 'src-prefetch-count', title: 'On the way at most', kind: 'count', help: 'messages; 1000 unless said' },
  { name: 'src-exchange-key', title: 'Bound with the key', kind: 'text', help: 'for an exchange as the source' },
  { name: 'dest-exchange-key', title: 'Sent on with the key', kind: 'text', help: 'else each message keeps its own' },
  { name: 'reconnect-delay', title: 'Tries again after seconds', kind: 'number', help: '5 unless said; 0: never' },
  { name: 'dest-add-forward-headers', title: 'A header tells the way', kind: 'yes', help: 'x-shovelled' },
  { name: 'dest-add-timestamp-header', title: 'A header tells the time', kind: 'yes', help: 'x-shovelled-timestamp' },
]
/** Those with fields of their own. */
const OWN = /^(?:src|dest)-(?:uri|queue|exchange)$/

export function ShovelForm({ shovel }: { readonly shovel: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(shovel?.name ?? '')
  const [from, setFrom] = useState(() => endOf(shovel?.value, 'src'))
  const [to, setTo] = useState(() => endOf(shovel?.value, 'dest'))
  const [rows, setRows] = useState<readonly ArgumentRow[]>(() =>
    Object.entries(shovel?.value ?? {})
      .filter(([key]) => !OWN.test(key))
      .map(([key, value], id) => rowOf(id, key, value, KNOWN)),
  )
  const where = shovel?.vhost ?? vhost
  const table = argumentTable(rows)
  const value = { ...endTable('src', from), ...endTable('dest', to), ...(table.ok ? table.table : {}) }
  return (
    <Panel title={shovel === undefined ? 'Add a shovel' : `Change ${shovel.name}`}>
      <Form
        action={shovel === undefined ? 'Add shovel' : 'Save shovel'}
        request={{ method: 'PUT', path: apiPath('parameters', 'shovel', where, name), body: { value } }}
        ctl={['set_parameter', '-p', where, 'shovel', name, shownJson(value)]}
        problem={table.ok ? undefined : table.problem}
        onDone={closeForm}
      >
        {shovel === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" value={name} onChange={setName} isRequired />
          </>
        ) : null}
        <EndFields end="src" draft={from} onChange={setFrom} />
        <EndFields end="dest" draft={to} onChange={setTo} />
        <ArgumentEditor legend="More" known={KNOWN} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

interface EndProps {
  readonly end: End
  readonly draft: EndDraft
  readonly onChange: (draft: EndDraft) => void
}

function EndFields({ end, draft, onChange }: EndProps): JSX.Element {
  const isSource = end === 'src'
  return (
    <fieldset class="form">
      <legend>{isSource ? 'From' : 'To'}</legend>
      <ChoiceField
        label={isSource ? 'Take messages of' : 'Bring them to'}
        value={draft.kind}
        values={KINDS}
        onChange={(kind) => onChange({ ...draft, kind })}
      />
      <TextField
        label={draft.kind === 'queue' ? 'Queue' : 'Exchange'}
        help={isSource || draft.kind === 'exchange' ? undefined : 'it is made if it is not there'}
        value={draft.name}
        onChange={(name) => onChange({ ...draft, name })}
        isRequired
      />
      <TextField
        label="Broker"
        help="amqp:// is this cluster, amqp:///shop its vhost shop; else amqp://USER:PASSWORD@HOST/VHOST"
        value={draft.uri}
        onChange={(uri) => onChange({ ...draft, uri })}
        isCode
        isRequired
      />
    </fieldset>
  )
}

function endOf(value: Table | undefined, end: End): EndDraft {
  const exchange = value?.[`${end}-exchange`]
  const uri = value?.[`${end}-uri`] ?? 'amqp://'
  return {
    kind: exchange === undefined ? 'queue' : 'exchange',
    name: String(exchange ?? value?.[`${end}-queue`] ?? ''),
    uri: Array.isArray(uri) ? uri.join(' ') : String(uri),
  }
}

function endTable(end: End, { kind, name, uri }: EndDraft): Table {
  const uris = uri.trim().split(/\s+/)
  return { [`${end}-uri`]: uris.length === 1 ? uris[0] : uris, [`${end}-${kind}`]: name }
}
