/** The exchange for scheduled messages, which the broker declares on first use. */
import { longstr } from '@warren/codec'
import type { VhostName } from '@warren/kernel'
import type { DeclareExchange } from '../../schema/command.ts'
import { SCHEDULE_EXCHANGE } from '../../schema/names.ts'

export function declareScheduleExchange(vhost: VhostName): DeclareExchange {
  return {
    kind: 'declareExchange',
    vhost,
    name: SCHEDULE_EXCHANGE,
    type: 'x-delayed-message',
    durable: true,
    autoDelete: false,
    internal: true,
    arguments: [{ name: 'x-delayed-type', value: longstr('direct') }],
  }
}
