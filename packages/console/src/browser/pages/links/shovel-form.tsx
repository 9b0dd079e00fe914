import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, type KnownArgument, rowsOf } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning } from '../../parts/form/form.tsx'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { apiPath } from '../../state/api.ts'
import type { Table } from '../../state/api-types.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { ACK_MODE, type Parameter, withNumericCount } from './shovel.ts'

type End = 'src' | 'dest'
type Kind = 'queue' | 'exchange'

interface EndDraft {
  readonly kind: Kind
  readonly name: string
  /** Space-separated alternative URIs. */
  readonly uri: string
}

const KINDS = [
  ['queue', 'Queue'],
  ['exchange', 'Exchange'],
] as const
const KNOWN: readonly KnownArgument[] = [
  ACK_MODE,
  {
    name: 'src-delete-after',
    title: 'Auto-delete',
    kind: 'text',
    help: 'never, queue-length (after moving the initial backlog), or a number of messages.',
  },
  { name: 'src-prefetch-count', title: 'Prefetch count', kind: 'count', help: 'Default: 1000.' },
  {
    name: 'src-exchange-key',
    title: 'Source routing key',
    kind: 'text',
    help: 'The binding key, if the source is an exchange.',
  },
  {
    name: 'dest-exchange-key',
    title: 'Destination routing key',
    kind: 'text',
    help: 'Default: the original routing key.',
  },
  {
    name: 'reconnect-delay',
    title: 'Reconnect delay',
    kind: 'number',
    help: 'In seconds. Default: 5. 0 disables reconnecting.',
  },
  { name: 'dest-add-forward-headers', title: 'Add forwarding headers', kind: 'yes', help: 'x-shovelled' },
  { name: 'dest-add-timestamp-header', title: 'Add timestamp header', kind: 'yes', help: 'x-shovelled-timestamp' },
]
/** Keys that have dedicated form fields. */
const OWN = /^(?:src|dest)-(?:uri|queue|exchange)$/

export function ShovelForm({ shovel }: { readonly shovel: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(shovel?.name ?? '')
  const [from, setFrom] = useState(() => endOf(shovel?.value, 'src'))
  const [to, setTo] = useState(() => endOf(shovel?.value, 'dest'))
  const [rows, setRows] = useState(() => rowsOf(shovel?.value, KNOWN, OWN))
  const where = shovel?.vhost ?? vhost
  const table = argumentTable(rows)
  const value = { ...endTable('src', from), ...endTable('dest', to), ...withNumericCount(table.ok ? table.table : {}) }
  return (
    <Panel title={shovel === undefined ? 'Add a shovel' : `Edit ${shovel.name}`}>
      <Form
        action={shovel === undefined ? 'Add shovel' : 'Save shovel'}
        request={{ method: 'PUT', path: apiPath('parameters', 'shovel', where, name), body: { value } }}
        ctl={ctlWords('set_parameter', ['shovel', name, exactText(value)], { vhost: where })}
        confirmation={() =>
          shovel === undefined ? replaceWarning('shovel', name, apiPath('parameters', 'shovel', where)) : undefined
        }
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
        <ArgumentEditor legend="Options" known={KNOWN} rows={rows} onChange={setRows} />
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
      <legend>{isSource ? 'Source' : 'Destination'}</legend>
      <ChoiceField
        label={isSource ? 'Source type' : 'Destination type'}
        value={draft.kind}
        values={KINDS}
        onChange={(kind) => onChange({ ...draft, kind })}
      />
      <TextField
        label={draft.kind === 'queue' ? 'Queue' : 'Exchange'}
        apiKey={`${end}-${draft.kind}`}
        help={isSource || draft.kind === 'exchange' ? undefined : 'Declared if it does not exist.'}
        value={draft.name}
        onChange={(name) => onChange({ ...draft, name })}
        isRequired
      />
      <TextField
        label="URI"
        apiKey={`${end}-uri`}
        help="amqp:// for this cluster, amqp:///shop for its vhost shop, or amqp://USER:PASSWORD@HOST/VHOST."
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
