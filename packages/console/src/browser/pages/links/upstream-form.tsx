import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable, type KnownArgument, rowOf } from '../../parts/form/argument-values.ts'
import { TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning } from '../../parts/form/form.tsx'
import { Panel } from '../../parts/form/panel.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { hashOf } from '../../text/address.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import type { Parameter } from './shovel.ts'

const COMPONENT = 'federation-upstream'

const KNOWN: readonly KnownArgument[] = [
  { name: 'exchange', title: 'Upstream exchange', kind: 'text', help: 'Default: the local name.' },
  { name: 'queue', title: 'Upstream queue', kind: 'text', help: 'Default: the local name.' },
  { name: 'max-hops', title: 'Max hops', kind: 'count', help: 'Default: 1.' },
  {
    name: 'expires',
    title: 'Expires',
    kind: 'duration',
    help: 'How long the upstream keeps its buffer queue after the link disconnects.',
  },
  {
    name: 'message-ttl',
    title: 'Message TTL',
    kind: 'duration',
    help: 'How long messages can wait in the upstream’s buffer queue.',
  },
  { name: 'prefetch-count', title: 'Prefetch count', kind: 'count', help: 'Default: 1000.' },
  { name: 'reconnect-delay', title: 'Reconnect delay', kind: 'number', help: 'In seconds. Default: 5.' },
  {
    name: 'ack-mode',
    title: 'Acknowledgement mode',
    kind: 'text',
    choices: ['on-confirm', 'on-publish', 'no-ack'],
    help: 'on-confirm is safe. The other modes are faster but can lose messages on failure.',
  },
  {
    name: 'trust-user-id',
    title: 'Trust user ID',
    kind: 'yes',
    help: 'Preserves the user_id property of upstream messages.',
  },
]

export function UpstreamForm({ upstream }: { readonly upstream: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(upstream?.name ?? '')
  const [uri, setUri] = useState(() => [upstream?.value['uri'] ?? ''].flat().join(' '))
  const [rows, setRows] = useState<readonly ArgumentRow[]>(() =>
    Object.entries(upstream?.value ?? {})
      .filter(([key]) => key !== 'uri')
      .map(([key, value], id) => rowOf(id, key, value, KNOWN)),
  )
  const where = upstream?.vhost ?? vhost
  const table = argumentTable(rows)
  const uris = uri.trim().split(/\s+/)
  const value = { uri: uris.length === 1 ? uris[0] : uris, ...(table.ok ? table.table : {}) }
  return (
    <Panel title={upstream === undefined ? 'Add an upstream' : `Edit ${upstream.name}`}>
      <Form
        action={upstream === undefined ? 'Add upstream' : 'Save upstream'}
        request={{ method: 'PUT', path: apiPath('parameters', COMPONENT, where, name), body: { value } }}
        ctl={ctlWords('set_parameter', [COMPONENT, name, exactText(value)], { vhost: where })}
        confirmation={() =>
          upstream === undefined ? replaceWarning('upstream', name, apiPath('parameters', COMPONENT, where)) : undefined
        }
        problem={table.ok ? undefined : table.problem}
        onDone={() => go(hashOf(['federation-upstreams']))}
      >
        {upstream === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" value={name} onChange={setName} isRequired />
          </>
        ) : null}
        <TextField
          label="URI"
          apiKey="uri"
          help="amqp://USER:PASSWORD@HOST/VHOST. Separate alternative URIs with spaces."
          value={uri}
          onChange={setUri}
          isCode
          isRequired
        />
        <ArgumentEditor legend="Options" known={KNOWN} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
