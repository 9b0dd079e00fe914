export { amqp10Protocol } from './connection/protocol.ts'
export type { Amqp10Config } from './links/link-host.ts'
