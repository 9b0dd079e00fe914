export { stompProtocol } from './stomp-connection.ts'
