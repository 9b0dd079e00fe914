/** Continues a publish whose route has too many unopened queues for one slice. */
import type { UnopenedQueues } from '@warren/broker'
import { WORK } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { ChannelScope } from '../../requests/channel-scope.ts'

/** Opens the queues from `from` on in slices, and then calls `retry`. The directory charges each opening. */
export function retryAfterOpening(scope: ChannelScope, unopened: UnopenedQueues, retry: () => void, from = 0): void {
  const { records, handles } = unopened
  scope.awaitTurn(() => {
    let next = from
    do {
      handles.push(scope.broker.directory.get(records[next] as QueueRecord)) // next < length.
      scope.scheduler.charge(WORK.target)
      next += 1
    } while (next < records.length && scope.mayRun())

    if (next < records.length) retryAfterOpening(scope, unopened, retry, next)
    else scope.host.routes.retryWith(handles, retry)
  })
}
