/** Adding an upstream, and changing one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable, type KnownArgument, rowOf } from '../../parts/form/argument-values.ts'
import { TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { Panel } from '../../parts/form/panel.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { hashOf } from '../../text/address.ts'
import { shownJson } from '../../text/shell.ts'
import { useVhost, VhostField } from '../vhost-choice.tsx'
import type { Parameter } from './shovel.ts'

const COMPONENT = 'federation-upstream'

const KNOWN: readonly KnownArgument[] = [
  { name: 'exchange', title: 'The exchange there', kind: 'text', help: 'if it has another name than here' },
  { name: 'queue', title: 'The queue there', kind: 'text', help: 'if it has another name than here' },
  { name: 'max-hops', title: 'Links that a message may pass', kind: 'count', help: '1 unless said' },
  {
    name: 'expires',
    title: 'Given up after',
    kind: 'duration',
    help: 'without a link: then the queue goes in which messages wait there',
  },
  { name: 'message-ttl', title: 'Messages wait there for', kind: 'duration', help: 'at most' },
  { name: 'prefetch-count', title: 'On the way at most', kind: 'count', help: 'messages; 1000 unless said' },
  { name: 'reconnect-delay', title: 'Tries again after seconds', kind: 'number', help: '5 unless said' },
  {
    name: 'ack-mode',
    title: 'A message is done',
    kind: 'text',
    choices: ['on-confirm', 'on-publish', 'no-ack'],
    help: 'when it is confirmed here; the others are faster, and may lose some',
  },
  { name: 'trust-user-id', title: 'Messages keep their user', kind: 'yes', help: 'who has published them there' },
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
    <Panel title={upstream === undefined ? 'Add an upstream' : `Change ${upstream.name}`}>
      <Form
        action={upstream === undefined ? 'Add upstream' : 'Save upstream'}
        request={{ method: 'PUT', path: apiPath('parameters', COMPONENT, where, name), body: { value } }}
        ctl={['set_parameter', '-p', where, COMPONENT, name, shownJson(value)]}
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
          label="Address"
          help="amqp://USER:PASSWORD@HOST/VHOST; several, of which any will do, with spaces between them"
          value={uri}
          onChange={setUri}
          isCode
          isRequired
        />
        <ArgumentEditor legend="More" known={KNOWN} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
