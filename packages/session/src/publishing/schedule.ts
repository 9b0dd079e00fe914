/** Delays messages for any exchange or queue, in the queue of the vhost's `SCHEDULE_EXCHANGE`. */
import type { QueueHandle } from '@warren/broker'
import { declareScheduleExchange, entityText, SCHEDULE_QUEUE } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

/** Needs no permission: the exchange is internal, and a scheduled message is checked against its own address. */
export function declareSchedule(scope: ChannelScope, done: () => void): void {
  const command = declareScheduleExchange(scope.host.vhost)
  scope.change(command, entityText({ entity: 'exchange', vhost: command.vhost, name: command.name }), done)
}

export function scheduleQueue({ broker, host: { vhost } }: ChannelScope): QueueHandle {
  const record = broker.metadata.metadata.queue(vhost, SCHEDULE_QUEUE)
  if (record === undefined) throw new Refusal({ kind: 'notFound', entity: 'queue', name: SCHEDULE_QUEUE, vhost })
  return broker.directory.get(record)
}
