/** The form that adds or edits a shovel. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, type KnownArgument, rowsOf } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { apiPath } from '../../state/api.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { ACK_MODE, type Parameter, withNumericCount } from './shovel.ts'
import { END_KEYS, type End, type EndDraft, endOf, endTable, uriHelp, uriOf } from './shovel-ends.ts'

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

export function ShovelForm({ shovel }: { readonly shovel: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(shovel?.name ?? '')
  const [from, setFrom] = useState(() => endOf(shovel?.value, 'src'))
  const [to, setTo] = useState(() => endOf(shovel?.value, 'dest'))
  const [rows, setRows] = useState(() => rowsOf(shovel?.value, KNOWN, END_KEYS))
  const where = shovel?.vhost ?? vhost
  const table = argumentTable(rows)
  const value = {
    ...endTable('src', from, where),
    ...endTable('dest', to, where),
    ...withNumericCount(table.ok ? table.table : {}),
  }
  // An AMQP 1.0 address has no routing key.
  const isOffered = ({ name: key }: KnownArgument): boolean =>
    !(key === 'src-exchange-key' && from.kind === 'address') && !(key === 'dest-exchange-key' && to.kind === 'address')
  return (
    <Panel title={shovel === undefined ? 'Add a shovel' : `Edit ${shovel.name}`}>
      <Form
        action={shovel === undefined ? 'Add shovel' : 'Save shovel'}
        request={{ method: 'PUT', path: apiPath('parameters', 'shovel', where, name), body: { value } }}
        effectsDialog={{ title: `Change shovel ${name}?`, vhost: where, button: 'Save shovel' }}
        ctl={ctlWords('set_parameter', ['shovel', name, exactText(value)], { vhost: where })}
        confirmation={() =>
          shovel === undefined ? replaceWarning('shovel', name, apiPath('parameters', 'shovel', where)) : undefined
        }
        problem={table.ok ? undefined : table.problem}
      >
        {shovel === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
          </>
        ) : null}
        <EndFields end="src" vhost={where} draft={from} onChange={setFrom} />
        <EndFields end="dest" vhost={where} draft={to} onChange={setTo} />
        <ArgumentEditor legend="Options" known={KNOWN.filter(isOffered)} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

const SOURCE_KINDS = [
  ['queue', 'Queue'],
  ['exchange', 'Exchange'],
  ['address', 'AMQP 1.0 address'],
] as const
const DESTINATION_KINDS = [...SOURCE_KINDS, ['original', 'Each message’s own exchange']] as const
const NAME_LABELS = { queue: 'Queue', exchange: 'Exchange', address: 'Address' } as const
const DESTINATION_HELP = {
  queue: 'Declared if it does not exist.',
  exchange: 'Empty means the default exchange.',
  address: undefined,
} as const

interface EndProps {
  readonly end: End
  readonly vhost: string
  readonly draft: EndDraft
  readonly onChange: (draft: EndDraft) => void
}

function EndFields({ end, vhost, draft, onChange }: EndProps): JSX.Element {
  const isSource = end === 'src'
  const { kind } = draft
  const uri = uriOf(draft, vhost)
  return (
    <fieldset class="form">
      <legend>{isSource ? 'Source' : 'Destination'}</legend>
      <ChoiceField
        label={isSource ? 'Source type' : 'Destination type'}
        value={kind}
        values={isSource ? SOURCE_KINDS : DESTINATION_KINDS}
        onChange={(chosen) => onChange({ ...draft, kind: chosen })}
      />
      {kind === 'original' ? null : (
        <TextField
          label={NAME_LABELS[kind]}
          apiKey={`${end}-${kind}`}
          help={isSource ? undefined : DESTINATION_HELP[kind]}
          value={draft.name}
          onChange={(name) => onChange({ ...draft, name })}
          isRequired={isSource || kind !== 'exchange'}
        />
      )}
      <TextField
        label="URI"
        apiKey={`${end}-uri`}
        help={uriHelp(
          uri,
          'amqp:///VHOST for this cluster, or amqp://USER:PASSWORD@HOST/VHOST. amqp:// means the vhost /.',
        )}
        value={uri}
        onChange={(text) => onChange({ ...draft, uri: text })}
        isCode
        isRequired
      />
    </fieldset>
  )
}
