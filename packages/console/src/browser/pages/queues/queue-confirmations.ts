/** Confirmations for purging and deleting queues. */

import type { Queue } from '@warren/operations/types'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { go, watchPage } from '../../state/address-bar.ts'
import { apiPath, callApi, withQuery } from '../../state/api.ts'
import { countStored } from '../../state/storage-queue.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { lostMessages, lostText, sizeText } from './message-loss.ts'

type Asked = Pick<Queue, 'name' | 'vhost' | 'messages' | 'messages_unacknowledged' | 'consumers'>

/** A queue shown as empty or unused is only deleted if that is still true. */
function deletion({ vhost, name, messages, consumers }: Asked): () => Promise<unknown> {
  const query = { 'if-empty': messages === 0 ? true : undefined, 'if-unused': consumers === 0 ? true : undefined }
  return () => callApi(withQuery(apiPath('queues', vhost, name), query), { method: 'DELETE' })
}

/** Fetches the bindings first, so that the confirmation shows current counts. */
export async function confirmDelete({ vhost, name }: Asked): Promise<void> {
  const isSamePage = watchPage()
  const [queue, bindings, droppedCount] = await Promise.all([
    callApi<Queue>(apiPath('queues', vhost, name)),
    callApi<readonly unknown[]>(apiPath('queues', vhost, name, 'bindings'), { query: { columns: 'source' } }),
    countStored(vhost, { kind: 'dropped', owner: name }),
  ])
  if (!isSamePage()) return
  const { messages, consumers = 0 } = queue
  confirmAction({
    title: `Delete queue ${name}?`,
    vhost,
    lines: [
      messages === 0 ? 'The queue is empty' : `${lostText(messages)} will be lost`,
      ...(queue.last_known_size === undefined ? [] : [`The last known size is ${sizeText(queue.last_known_size)}`]),
      ...(droppedCount > 0 ? [`${counted(droppedCount, 'message')} retained after being dropped will be lost`] : []),
      ...(consumers > 0 ? [`${counted(consumers, 'consumer')} will be cancelled`] : []),
      ...(queue.consumers === 0 ? ['The queue has no consumers'] : []),
      ...(bindings.length > 1 ? [`${counted(bindings.length - 1, 'binding')} will be deleted`] : []),
    ],
    typed: messages !== 0 || droppedCount + consumers > 0 ? name : undefined,
    button: `Delete queue ${name}`,
    steps: [{ name, run: deletion(queue) }],
    onDone: (failed) => {
      if (failed.length === 0) go(hashOf(['queues']))
      // The queue may have gained messages or consumers. Ask again with new counts, or keep the dialog if that fails.
      else confirmDelete(queue).catch(() => undefined)
    },
  })
}

export function confirmPurge({ vhost, name }: Asked): void {
  const steps = [checkedDeleteStep(name, apiPath('queues', vhost, name, 'contents'))]
  confirmAction({ title: `Purge queue ${name}?`, vhost, typed: name, button: `Purge queue ${name}`, steps })
}

const LISTED_MAX = 500

/** `keep` receives the queues for which the action failed. */
export function confirmBulkAction<One extends Asked>(
  action: 'Delete' | 'Purge',
  queues: readonly One[],
  keep: (failed: readonly One[]) => void,
): void {
  const placeOf = ({ name, vhost }: One): string => `${name} in ${vhost}`
  const messages = lostMessages(action, queues)
  const consumers = action === 'Delete' ? queues.reduce((sum, queue) => sum + (queue.consumers ?? 0), 0) : 0
  const count = counted(queues.length, 'queue')
  confirmAction({
    title: `${action} ${count}?`,
    lines:
      action === 'Purge'
        ? []
        : [
            `${lostText(messages)} will be lost`,
            ...(consumers > 0 ? [`${counted(consumers, 'consumer')} will be cancelled`] : []),
            ...queues
              .slice(0, LISTED_MAX)
              .map((queue) => `${placeOf(queue)}: ${lostText(lostMessages(action, [queue]))}`),
          ],
    typed:
      queues.length > 1
        ? String(queues.length)
        : action === 'Purge' || messages !== 0 || consumers > 0
          ? queues[0]?.name
          : undefined,
    button: `${action} ${count}`,
    steps: queues.map((queue) =>
      action === 'Purge'
        ? checkedDeleteStep(placeOf(queue), apiPath('queues', queue.vhost, queue.name, 'contents'))
        : { name: placeOf(queue), run: deletion(queue) },
    ),
    onDone: (failed) => keep(queues.filter((queue) => failed.includes(placeOf(queue)))),
  })
}
