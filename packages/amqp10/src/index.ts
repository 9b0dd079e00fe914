export { amqp10Protocol } from './connection/protocol.ts'
