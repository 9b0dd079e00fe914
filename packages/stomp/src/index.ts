export { DEFAULT_STOMP_CONFIG } from './commands/stomp-config.ts'
export { stompProtocol } from './stomp-connection.ts'
