/** Promises over the handle of a stream, which works on any node. */
import type { Stream, StreamDone } from '@warren/broker'
import { fail, ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { type Outcome, refusal, unavailable } from '../registry/action.ts'

/** A standby node learns of no failover while the primary site is unreachable, so it must not wait for one. */
function isLeaderLost(app: Place['app'], { leader }: QueueRecord): boolean {
  return app.isStandby && !app.standby.status().members.some(({ id, isReachable }) => id === leader && isReachable)
}

/** Refuses a queue of another type, and a stream that has no leader or was deleted meanwhile. */
export function askStream<Value>(
  { app }: Pick<Place, 'app'>,
  record: QueueRecord,
  ask: (stream: Stream, done: StreamDone<Value>) => void,
): Promise<Outcome<Value>> {
  const { name, vhost } = record
  const stream = app.streams.queue(record)
  const noLeader = unavailable(`stream '${name}' in vhost '${vhost}' has no leader that responds`)
  return new Promise((resolve) => {
    if (stream.kind !== 'stream') resolve(refusal('rejected', `queue '${name}' in vhost '${vhost}' is not a stream`))
    else if (record.state === 'down' || isLeaderLost(app, record)) resolve(noLeader)
    else
      ask(stream, (result) => {
        if (result.ok) resolve(ok(result.value))
        else
          resolve(
            result.error.kind === 'notFound' ? fail({ kind: 'notFound', entity: 'queue', name, vhost }) : noLeader,
          )
      })
  })
}
