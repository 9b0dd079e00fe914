/** The details of one message: origin, headers and body. The panel has a shareable URL. */

import type { Queue } from '@warren/operations/types'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { Arguments, Facts } from '../../parts/facts.tsx'
import { Panel } from '../../parts/form/form.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { ApiError, apiPath, callApi, fetchBytes, withQuery } from '../../state/api.ts'
import { usePermissions } from '../../state/permissions.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { bytesText, counted } from '../../text/amounts.ts'
import { exactText, indentedJson } from '../../text/exact-json.ts'
import { messageNumber } from '../../text/message-number.ts'
import { bytesOf, type Compression, compressionOf, decodedText, hexDump, lineBlocks } from '../../text/payload.ts'
import { parseStorageQueue } from '../../text/storage-queue-name.ts'
import { deathsOf } from './death-path.ts'
import { headersOf, holderText, type MessageItem } from './message-shape.ts'
import { keepDraft } from './publish-draft.ts'

/** The size of the initial body preview. */
export const PART_BYTES = 50_000

interface PanelProps {
  readonly queue: Pick<Queue, 'vhost' | 'name' | 'type'>
  readonly index: string
}

export function MessagePanel({ queue, index }: PanelProps): JSX.Element {
  const [message, setMessage] = useState<MessageItem | undefined>(undefined)
  const [error, setError] = useState<ApiError | undefined>(undefined)
  const [isWhole, setWhole] = useState(false)
  const path = apiPath('queues', queue.vhost, queue.name, 'messages', index)
  const mayPublish = usePermissions('exchanges', queue.vhost, message && exchangePart(message.exchange)).publish
  useEffect(() => {
    const query = { encoding: 'base64', truncate: isWhole ? undefined : PART_BYTES }
    callApi<MessageItem>(path, { query, isExact: true }).then(setMessage, (failure: unknown) =>
      setError(failure instanceof ApiError ? failure : new ApiError(0, String(failure))),
    )
  }, [path, isWhole])
  return (
    <Panel
      title={`Message ${queue.type === 'stream' || !/^\d+$/.test(index) ? index : messageNumber(Number(index))}`}
      parameter="message"
    >
      {error === undefined ? null : error.status === 404 ? (
        <p>The message is no longer in this queue. It was acknowledged, expired or deleted.</p>
      ) : (
        <Failure error={error} what="message" />
      )}
      {message === undefined ? (
        error === undefined ? (
          <Loading />
        ) : null
      ) : (
        <div class="form">
          <Origin queue={queue} message={message} />
          <Deaths vhost={queue.vhost} message={message} />
          <Body
            message={message}
            actions={(text, copy, isComplete) => (
              <>
                {isComplete && mayPublish ? (
                  <button type="button" onClick={() => publishAgain(queue.vhost, message, text)}>
                    Republish …
                  </button>
                ) : null}
                <button type="button" onClick={() => copy(wholeText(message, text))}>
                  Copy with headers
                </button>
              </>
            )}
            rawPath={withQuery(path, { raw: '' })}
            onWhole={isWhole ? undefined : () => setWhole(true)}
          />
          <h3>Headers</h3>
          <Arguments table={headersOf(message)} />
          <h3>Properties</h3>
          <Arguments
            table={Object.fromEntries(Object.entries(message.properties).filter(([name]) => name !== 'headers'))}
          />
        </div>
      )}
    </Panel>
  )
}

function Origin({
  queue: { vhost, name, type },
  message,
}: Pick<PanelProps, 'queue'> & { readonly message: MessageItem }) {
  const isDelayed = parseStorageQueue(name)?.kind === 'delayed'
  const { exchange, routing_key: key, arrived, expires, state, held_by: holder, delivery_count: count } = message
  return (
    <Facts
      facts={[
        [
          'Published to',
          <ObjectLink key="x" to={hashOf(['exchanges', vhost, exchangePart(exchange)])} name={exchange} />,
        ],
        ['Routing key', <Name key="k" text={key} />],
        ['Arrived', <At key="a" ms={arrived ?? undefined} />],
        expires === null || expires === undefined
          ? undefined
          : [isDelayed ? 'Due' : 'Expires', <At key="e" ms={expires} />],
        [
          'State',
          state === 'unacked'
            ? `unacknowledged ${holderText(holder)}`
            : state === 'leaving'
              ? 'being dead-lettered'
              : state === 'delayed'
                ? 'waiting for a delayed retry'
                : state === 'scheduled'
                  ? 'scheduled'
                  : 'ready',
        ],
        state === 'delayed' ? ['Retry at', <At key="d" ms={message.due ?? undefined} />] : undefined,
        count === null || count === undefined || count === 0 ? undefined : ['Requeued', counted(count, 'time')],
        ['Size', bytesText(message.payload_bytes)],
        type === 'stream' ? undefined : ['Index for ctl and the API', String(message.index)],
      ]}
    />
  )
}

function Deaths({ vhost, message }: { readonly vhost: string; readonly message: MessageItem }): JSX.Element | null {
  const deaths = deathsOf(headersOf(message))
  if (deaths.length === 0) return null
  return (
    <>
      <h3>Dead-letter history</h3>
      <ol class="way">
        {deaths.map(({ queue, how, count, atMs, exchange, keys }) => (
          <li key={`${queue} ${how}`}>
            published to <Name text={exchange === '' ? 'the default exchange' : exchange} /> with routing key{' '}
            <Name text={keys.join(', ')} />, {how} in <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />
            {count > 1 ? `, ${count} times` : ''}{' '}
            <span class="quiet">
              <At ms={atMs} />
            </span>
          </li>
        ))}
      </ol>
    </>
  )
}

interface BodyProps {
  readonly message: Pick<MessageItem, 'payload' | 'payload_bytes' | 'properties'>
  /** Further buttons. `text` is undefined unless the stored body is text. */
  readonly actions?: (text: string | undefined, copy: (content: string) => void, isWhole: boolean) => ComponentChildren
  readonly rawPath: string
  /** Loads more of the body. Undefined if the rest is only available as a download. */
  readonly onWhole: (() => void) | undefined
}

type Form = 'json' | 'text' | 'hex'

/** Shows a message body as JSON, text or hex. The content is never interpreted as markup. */
export function Body({ message, actions, rawPath, onWhole }: BodyProps): JSX.Element {
  const given = useMemo(() => bytesOf(message.payload), [message])
  const isWhole = given.length === message.payload_bytes
  const compression = compressionOf(message.properties['content_encoding'], given)
  const [unpacked, setUnpacked] = useState<Uint8Array | undefined>(undefined)
  const [chosen, choose] = useState<Form | undefined>(undefined)
  const [word, setWord] = useState('')
  useEffect(() => setUnpacked(undefined), [message])
  const bytes = unpacked ?? given
  // The page re-renders on every refresh, and a body can be megabytes long.
  const text = useMemo(() => decodedText(bytes, isWhole), [bytes])
  // A republished message keeps its `content_encoding`, so it needs the original bytes.
  const originalText = unpacked === undefined ? text : undefined
  const json = useMemo(() => (text === undefined || !isWhole ? undefined : indentedJson(text)), [text, isWhole])
  const forms: readonly Form[] = [
    ...(json === undefined ? [] : ['json' as const]),
    ...(text === undefined ? [] : ['text' as const]),
    'hex',
  ]
  const form = chosen !== undefined && forms.includes(chosen) ? chosen : (forms[0] ?? 'hex')
  const blocks = useMemo(() => {
    const shown = form === 'json' ? (json ?? '') : form === 'text' ? (text ?? '') : hexDump(bytes)
    return lineBlocks(shown).map((block, number) => <span key={number}>{block}</span>)
  }, [form, json, bytes])
  const copy = (content: string): void => {
    navigator.clipboard.writeText(content).then(
      () => setWord('Copied.'),
      () => setWord('The browser denied access to the clipboard.'),
    )
  }
  return (
    <section class="body">
      <header>
        <h3>Body</h3>
        <div class="actions">
          {forms.map((one) => (
            <button key={one} type="button" class="small" aria-pressed={one === form} onClick={() => choose(one)}>
              {one === 'json' ? 'JSON' : one}
            </button>
          ))}
        </div>
      </header>
      {compression === undefined || !isWhole ? null : (
        <p>
          {unpacked === undefined
            ? `Compressed with ${compression}.`
            : `Decompressed from ${compression}: ${bytesText(unpacked.length)}.`}{' '}
          {unpacked === undefined ? (
            <button
              type="button"
              class="small"
              onClick={() =>
                void unpack(given, compression, rawPath).then(setUnpacked, (error: unknown) =>
                  setWord(`Decompression failed. ${error instanceof ApiError ? error.message : ''}`),
                )
              }
            >
              Decompress
            </button>
          ) : null}
        </p>
      )}
      {message.payload_bytes === 0 ? <p class="quiet">The body is empty.</p> : <pre class="payload">{blocks}</pre>}
      {isWhole ? null : (
        <Notice tone="plain" title={`The first ${bytesText(given.length)} of ${bytesText(message.payload_bytes)}.`}>
          {onWhole === undefined ? (
            'Download the body to see the rest.'
          ) : (
            <button type="button" class="small" onClick={onWhole}>
              Show more
            </button>
          )}
        </Notice>
      )}
      <div class="actions">
        <a class="button" href={rawPath} download>
          Download
        </a>
        {text === undefined ? null : (
          <button type="button" onClick={() => copy(text)}>
            Copy
          </button>
        )}
        {actions?.(originalText, copy, isWhole)}
        <span class="quiet" aria-live="polite">
          {word}
        </span>
      </div>
    </section>
  )
}

/** Opens the publish form with the message, without its dead-letter and move headers. */
function publishAgain(vhost: string, message: MessageItem, text: string | undefined): void {
  const { headers: _, ...properties } = message.properties
  const headers = Object.entries(headersOf(message)).filter(
    ([name]) => !/^x-(?:death|moved|first-death|last-death)/.test(name),
  )
  keepDraft({
    routingKey: message.routing_key,
    properties,
    headers: Object.fromEntries(headers),
    headersBase64: message.headers_base64,
    payload: text ?? message.payload,
    encoding: text === undefined ? 'base64' : 'string',
  })
  go(hashOf(['exchanges', vhost, exchangePart(message.exchange)], { form: 'publish' }))
}

/** Formats the message as the body of a publish request. */
function wholeText(
  { properties, headers_base64, routing_key, payload }: MessageItem,
  text: string | undefined,
): string {
  const body =
    text === undefined ? { payload, payload_encoding: 'base64' } : { payload: text, payload_encoding: 'string' }
  return indentedJson(exactText({ routing_key, properties, headers_base64, ...body })) ?? ''
}

/** Decompression stops at this size, because a small body can expand to gigabytes. */
const UNPACKED_BYTES_MAX = 5_000_000

async function unpack(bytes: Uint8Array<ArrayBuffer>, compression: Compression, rawPath: string): Promise<Uint8Array> {
  if (compression === 'br' || compression === 'zstd') return fetchBytes(withQuery(rawPath, { unpack: compression }))
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(compression)).getReader()
  const parts: Uint8Array[] = []
  let length = 0
  while (length < UNPACKED_BYTES_MAX) {
    const { done, value } = await reader.read()
    if (done) break
    parts.push(value)
    length += value.length
  }
  await reader.cancel()
  const whole = new Uint8Array(Math.min(length, UNPACKED_BYTES_MAX))
  let at = 0
  for (const part of parts) {
    whole.set(part.subarray(0, whole.length - at), at)
    at += part.length
  }
  return whole
}
