import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable, type KnownArgument, rowOf } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { Panel } from '../../parts/form/panel.tsx'
import { Notice } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import type { Table } from '../../state/api-types.ts'
import { exchangePart } from '../../text/address.ts'
import { takeDraft } from '../messages/publish-draft.ts'
import { MESSAGE_PROPERTIES, propertiesOf } from './message-properties.ts'
import { RoutePreview } from './route-preview.tsx'

interface PublishProps {
  readonly vhost: string
  /** Empty for the default exchange. */
  readonly exchange: string
  /** The exchange type. */
  readonly type?: string
  readonly routingKey: string
}

/** The headers that each exchange type interprets. */
const HEADERS: Readonly<Record<string, readonly KnownArgument[]>> = {
  'x-delayed-message': [{ name: 'x-delay', title: 'Delay', kind: 'duration', help: 'For example 30 s, 5 min or 2 h.' }],
  'x-message-deduplication': [
    {
      name: 'x-deduplication-header',
      title: 'Deduplication ID',
      kind: 'text',
      help: 'Later messages with the same ID are discarded.',
    },
  ],
}

export function PublishForm({ vhost, exchange, type = '', routingKey }: PublishProps): JSX.Element {
  const [draft] = useState(takeDraft)
  const [key, setKey] = useState(draft?.routingKey ?? routingKey)
  const [payload, setPayload] = useState(draft?.payload ?? '')
  const [encoding, setEncoding] = useState<'string' | 'base64'>(draft?.encoding ?? 'string')
  const [isPersistent, setPersistent] = useState(draft?.properties['delivery_mode'] !== 1)
  const [properties, setProperties] = useState(() => rowsOf(draft?.properties))
  const [headers, setHeaders] = useState(() => rowsOf(draft?.headers))
  const [sent, setSent] = useState<{ readonly count: number; readonly isRouted: boolean }>({ count: 0, isRouted: true })
  const known = propertiesOf(properties)
  const table = argumentTable(headers)
  const body = {
    routing_key: key,
    payload,
    payload_encoding: encoding,
    properties: {
      delivery_mode: isPersistent ? 2 : 1,
      ...(known.ok ? known.table : {}),
      ...(table.ok && headers.length > 0 ? { headers: table.table } : {}),
    },
  }
  return (
    <Panel title={exchange === '' ? `Publish to ${routingKey}` : `Publish to exchange ${exchange}`}>
      <Form
        action="Publish message"
        request={{ method: 'POST', path: apiPath('exchanges', vhost, exchangePart(exchange), 'publish'), body }}
        problem={known.ok ? (table.ok ? undefined : table.problem) : known.problem}
        onDone={(answer) => {
          const isRouted = (answer as { readonly routed?: boolean }).routed === true
          setSent(({ count }) => ({ count: count + 1, isRouted }))
        }}
      >
        {exchange === '' ? null : <TextField label="Routing key" apiKey="routing_key" value={key} onChange={setKey} />}
        <TextField label="Body" apiKey="payload" value={payload} onChange={setPayload} lines={8} isCode />
        <ChoiceField
          label="Payload encoding"
          apiKey="payload_encoding"
          value={encoding}
          values={[
            ['string', 'text'],
            ['base64', 'base64'],
          ]}
          onChange={setEncoding}
        />
        <CheckField
          label="Persistent"
          apiKey="delivery_mode"
          help="Written to disk in durable queues."
          value={isPersistent}
          onChange={setPersistent}
        />
        <ArgumentEditor legend="Headers" known={HEADERS[type] ?? []} rows={headers} onChange={setHeaders} />
        <ArgumentEditor legend="Properties" known={MESSAGE_PROPERTIES} rows={properties} onChange={setProperties} />
        <RoutePreview vhost={vhost} exchange={exchange} message={body} />
        <div aria-live="polite">
          {sent.count === 0 ? null : sent.isRouted ? (
            <Notice tone="good" title={`Published${sent.count > 1 ? ` ${sent.count} messages` : ''}.`} />
          ) : (
            <Notice tone="fair" title="The message was unroutable and has been dropped.">
              No binding matches this routing key and these headers.
            </Notice>
          )}
        </div>
      </Form>
    </Panel>
  )
}

function rowsOf(table: Table = {}): readonly ArgumentRow[] {
  return Object.entries(table)
    .filter(([name]) => name !== 'delivery_mode')
    .map(([name, value], id) => rowOf(id, name, value, MESSAGE_PROPERTIES))
}
