import type { Binding, FollowedRoute } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import {
  type ArgumentOutcome,
  type ArgumentRow,
  argumentTable,
  type KnownArgument,
  rowsOf,
} from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, Panel } from '../../parts/form/form.tsx'
import { Code, Name, ObjectLink, Tag, TextList, type Tone } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import { usePreview } from '../../state/preview.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { takeDraft } from '../messages/publish-draft.ts'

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
  'x-transactional': [
    {
      name: 'x-transaction-id',
      title: 'Transaction id',
      kind: 'text',
      help: 'The message waits until this transaction commits.',
    },
  ],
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
  const [properties, setProperties] = useState(() => rowsOf(draft?.properties, MESSAGE_PROPERTIES, /^delivery_mode$/))
  const [headers, setHeaders] = useState(() => rowsOf(draft?.headers, []))
  const [count, setCount] = useState(0)
  const [result, setResult] = useState<Result | undefined>(undefined)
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
  // Errors are ignored here, because the form reports them on submit.
  const followed = usePreview<FollowedRoute>(apiPath('exchanges', vhost, exchangePart(exchange), 'route'), body).value
  return (
    <Panel title={exchange === '' ? `Publish to ${routingKey}` : `Publish to exchange ${exchange}`}>
      <Form
        action="Publish message"
        request={{
          method: 'POST',
          path: apiPath('exchanges', vhost, exchangePart(exchange), 'publish'),
          body: { ...body, headers_base64: draft?.headersBase64 },
        }}
        problem={known.ok ? (table.ok ? undefined : table.problem) : known.problem}
        onSubmit={() => setResult(undefined)}
        onDone={(answer) => {
          const isRouted = (answer as { readonly routed?: boolean }).routed === true
          if (isRouted) setCount(count + 1)
          setResult({ isRouted, queues: followed?.queues ?? [] })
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
        <RoutePreview vhost={vhost} followed={followed} />
        <div aria-live="polite">{result === undefined ? null : <PublishResult {...result} count={count} />}</div>
      </Form>
    </Panel>
  )
}

const text = (name: string, title: string, help: string): KnownArgument => ({ name, title, kind: 'text', help })

const MESSAGE_PROPERTIES: readonly KnownArgument[] = [
  text('content_type', 'Content type', 'For example application/json.'),
  text('content_encoding', 'Content encoding', 'For example gzip.'),
  { name: 'priority', title: 'Priority', kind: 'count', help: '0 to 255. Applies to priority queues.' },
  { name: 'expiration', title: 'Expiration', kind: 'duration', help: 'For example 30 s.' },
  text('correlation_id', 'Correlation ID', 'Identifies the request that this message replies to.'),
  text('reply_to', 'Reply to', 'The name of the reply queue.'),
  text('message_id', 'Message ID', ''),
  { name: 'timestamp', title: 'Timestamp', kind: 'count', help: 'Unix time in seconds.' },
  text('type', 'Type', 'Application-specific message type.'),
  text('user_id', 'User ID', 'Must match the publishing user.'),
  text('app_id', 'App ID', ''),
]

/** AMQP encodes the expiration as a string. */
function propertiesOf(rows: readonly ArgumentRow[]): ArgumentOutcome {
  const outcome = argumentTable(rows)
  if (!outcome.ok || outcome.table['expiration'] === undefined) return outcome
  return { ok: true, table: { ...outcome.table, expiration: String(outcome.table['expiration']) } }
}

const OUTCOMES: Readonly<Record<string, readonly [text: string, tone: Tone]>> = {
  taken: ['accepts the message', 'good'],
  drops_first: ['full: drops its oldest message', 'fair'],
  dropped: ['drops the message, which exceeds its length limit', 'bad'],
  expires: ['the message expires immediately', 'fair'],
  refused: ['full: rejects the message', 'bad'],
  refused_dead_lettered: ['full: dead-letters the message', 'fair'],
  unsafe: ['too few in-sync replicas to confirm', 'bad'],
  down: ['down', 'bad'],
  unknown: ['not responding', 'fair'],
}

interface Result {
  readonly isRouted: boolean
  /** The routing preview when the message was sent. A confirm does not tell whether a queue has dropped the message. */
  readonly queues: FollowedRoute['queues']
}

function PublishResult({ isRouted, queues, count }: Result & { readonly count: number }): JSX.Element {
  if (!isRouted)
    return (
      <Notice tone="fair" title="The message was unroutable and has been dropped.">
        No binding matches this routing key and these headers.
      </Notice>
    )
  const dropping = queues.filter(({ outcome }) => outcome === 'dropped' || outcome === 'expires')
  if (dropping.length === 0) return <Notice tone="good" title={`Published${count > 1 ? ` ${count} messages` : ''}.`} />
  return (
    <Notice tone="fair" title="The broker confirmed the message, but not every queue keeps it.">
      <TextList look="plain" lines={dropping.map(({ name, outcome }) => `${name}: ${OUTCOMES[outcome]?.[0]}`)} />
    </Notice>
  )
}

interface PreviewProps {
  readonly vhost: string
  readonly followed: FollowedRoute | undefined
}

/** Previews how a message would be routed, without publishing it. */
function RoutePreview({ vhost, followed }: PreviewProps): JSX.Element | null {
  if (followed === undefined) return null
  const { queues, steps } = followed
  const missed = steps
    .filter(({ matched }) => !matched)
    .map(({ binding, why }) => ({ binding: binding as Partial<Binding> | null, why }))
  return (
    <section class="preview" aria-label="Routing preview" aria-live="polite">
      {queues.length === 0 ? (
        <Notice tone="fair" title="The message is unroutable.">
          {steps.length === 0 ? 'No binding matches this message.' : undefined}
        </Notice>
      ) : (
        <h3>Destination queues</h3>
      )}
      <ul>
        {queues.map(({ name, outcome }) => {
          const [text, tone] = OUTCOMES[outcome] ?? [outcome, 'fair']
          return (
            <li key={name}>
              <ObjectLink to={hashOf(['queues', vhost, name])} name={name} /> <Tag text={text} tone={tone} />
            </li>
          )
        })}
      </ul>
      {missed.length === 0 ? null : (
        <details open={queues.length === 0}>
          <summary>Bindings that do not match</summary>
          <ul>
            {missed.map(({ binding, why }, index) => (
              <li key={String(index)}>
                <Name text={binding?.destination ?? ''} /> <Code text={binding?.routing_key ?? ''} />:{' '}
                <Name text={why} />
              </li>
            ))}
          </ul>
        </details>
      )}
    </section>
  )
}
