export { DEFAULT_STOMP_CONFIG, type StompConfig } from './commands/stomp-config.ts'
export { stompProtocol } from './stomp-connection.ts'
