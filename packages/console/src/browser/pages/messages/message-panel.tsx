/** The details of one message: origin, headers and body. The panel has a shareable URL. */

import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Arguments, Facts } from '../../parts/facts.tsx'
import { Panel } from '../../parts/form/panel.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { Failure, Loading } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { ApiError, apiPath, callApi, withQuery } from '../../state/api.ts'
import type { Queue } from '../../state/api-types.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { bytesText, counted } from '../../text/amounts.ts'
import { parseStorageQueue } from '../../text/storage-queue-name.ts'
import { deathsOf } from './death-path.ts'
import { Body } from './message-body.tsx'
import { headersOf, holderText, type MessageItem } from './message-shape.ts'

/** The size of the initial body preview. */
const PART_BYTES = 50_000

interface PanelProps {
  readonly queue: Pick<Queue, 'vhost' | 'name'>
  readonly index: string
}

export function MessagePanel({ queue, index }: PanelProps): JSX.Element {
  const [message, setMessage] = useState<MessageItem | undefined>(undefined)
  const [error, setError] = useState<ApiError | undefined>(undefined)
  const [isWhole, setWhole] = useState(false)
  const path = apiPath('queues', queue.vhost, queue.name, 'messages', index)
  useEffect(() => {
    const query = { encoding: 'base64', truncate: isWhole ? undefined : PART_BYTES }
    callApi<MessageItem>(path, { query, isExact: true }).then(setMessage, (failure: unknown) =>
      setError(failure instanceof ApiError ? failure : new ApiError(0, String(failure))),
    )
  }, [path, isWhole])
  return (
    <Panel title={`Message ${index}`} parameter="message">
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
            vhost={queue.vhost}
            message={message}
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

function Origin({ queue: { vhost, name }, message }: Pick<PanelProps, 'queue'> & { readonly message: MessageItem }) {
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
