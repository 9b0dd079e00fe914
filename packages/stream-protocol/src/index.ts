export { streamProtocol } from './connection/connection.ts'
