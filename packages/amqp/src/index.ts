export { AMQP_0_9_1 } from './connection/connection.ts'
export { toAmqpError } from './session-errors.ts'
