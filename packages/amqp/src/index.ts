export { toAmqpError } from '@warren/session'
export { AMQP_0_9_1 } from './connection/connection.ts'
