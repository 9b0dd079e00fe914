/** Confirmations for purging and deleting queues. */

import type { ObjectName } from '@warren/operations/types'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'

type QueueAction = 'Delete' | 'Purge'

function pathOf(action: QueueAction, { vhost, name }: ObjectName): string {
  return action === 'Delete' ? apiPath('queues', vhost, name) : apiPath('queues', vhost, name, 'contents')
}

export function confirmQueueAction(action: QueueAction, { vhost, name }: ObjectName): void {
  confirmAction({
    title: `${action} queue ${name}?`,
    vhost,
    typed: name,
    button: `${action} queue ${name}`,
    steps: [checkedDeleteStep(name, pathOf(action, { vhost, name }))],
    onSuccess: () => (action === 'Delete' ? go(hashOf(['queues'])) : undefined),
  })
}

/** `keep` receives the queues for which the action failed. */
export function confirmBulkAction<One extends ObjectName>(
  action: QueueAction,
  queues: readonly One[],
  keep: (failed: readonly One[]) => void,
): void {
  const placeOf = ({ name, vhost }: One): string => `${name} in ${vhost}`
  const count = counted(queues.length, 'queue')
  confirmAction({
    title: `${action} ${count}?`,
    typed: queues.length > 1 ? String(queues.length) : queues[0]?.name,
    button: `${action} ${count}`,
    steps: queues.map((queue) => checkedDeleteStep(placeOf(queue), pathOf(action, queue))),
    onDone: (failed) => keep(queues.filter((queue) => failed.includes(placeOf(queue)))),
  })
}
