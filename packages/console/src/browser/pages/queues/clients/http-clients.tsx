/** Example requests for publishing to a queue and consuming from it over HTTP. */
import type { JSX } from 'preact'
import { CommandLines, ownCurlLine } from '../../../parts/command-lines.tsx'
import { Section } from '../../../parts/facts.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Queue } from '../../../state/api-types.ts'
import type { Permissions } from '../../../state/permissions.ts'
import { DEFAULT_EXCHANGE } from '../../../text/address.ts'

export function HttpClients({
  queue,
  permissions,
}: {
  readonly queue: Queue
  readonly permissions: Permissions
}): JSX.Element | null {
  const { vhost, name } = queue
  if (queue.exclusive === true || !(permissions.publish || permissions.read)) return null
  const post = (parts: readonly string[], body?: unknown): JSX.Element => (
    <CommandLines lines={[ownCurlLine({ method: 'POST', path: apiPath(...parts), body })]} />
  )
  return (
    <Section title="Publish and consume over HTTP">
      <div class="form">
        {permissions.publish ? (
          <div>
            Publish up to 10,000 messages per request. The response is sent once all are confirmed.
            {post(['exchanges', vhost, DEFAULT_EXCHANGE, 'messages'], {
              messages: [{ routing_key: name, payload: 'hello' }],
            })}
          </div>
        ) : null}
        {permissions.read ? (
          <>
            <div>
              Fetch messages, waiting for the first one if the queue is empty.
              {post(['queues', vhost, name, 'messages', 'take'], { count: 100, wait_ms: 20_000 })}
            </div>
            <div>
              Acknowledge the messages with the token from the response, or they are requeued after a minute.
              {post(['taken', 'TOKEN'])}
            </div>
          </>
        ) : null}
      </div>
    </Section>
  )
}
