/** How a program without a client of AMQP sends to a queue, and takes from it. */
import type { JSX } from 'preact'
import { CommandLines, ownCurlLine } from '../../../parts/command-lines.tsx'
import { Section } from '../../../parts/facts.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Rights } from '../../../state/rights.ts'
import type { Queue } from '../../../state/shapes.ts'
import { DEFAULT_EXCHANGE } from '../../../text/address.ts'

export function HttpClients({ queue, rights }: { readonly queue: Queue; readonly rights: Rights }): JSX.Element | null {
  const { vhost, name } = queue
  if (queue.exclusive === true || !(rights.publish || rights.read)) return null
  const post = (parts: readonly string[], body?: unknown): JSX.Element => (
    <CommandLines lines={[ownCurlLine({ method: 'POST', path: apiPath(...parts), body })]} />
  )
  return (
    <Section title="Over plain HTTP">
      <div class="form">
        {rights.publish ? (
          <div>
            Publish up to 10,000 at a time; the answer comes when all are safe.
            {post(['exchanges', vhost, DEFAULT_EXCHANGE, 'messages'], {
              messages: [{ routing_key: name, payload: 'hello' }],
            })}
          </div>
        ) : null}
        {rights.read ? (
          <>
            <div>
              Take some, and wait for the first.
              {post(['queues', vhost, name, 'messages', 'take'], { count: 100, wait_ms: 20_000 })}
            </div>
            <div>
              Acknowledge them by the token that came with them; else they are back after a minute.
              {post(['taken', 'TOKEN'])}
            </div>
          </>
        ) : null}
      </div>
    </Section>
  )
}
