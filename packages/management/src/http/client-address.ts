/** The address of a request's client, which behind a trusted proxy is not that of the socket. */
import type { IncomingMessage } from 'node:http'

const CLIENT_ADDRESS = Symbol('client address')

type Request = IncomingMessage & { [CLIENT_ADDRESS]?: string }

/** The listener calls this when the request arrives. */
export function setClientAddress(request: Request, address: string): void {
  request[CLIENT_ADDRESS] = address
}

/** Empty if the client disconnected before its address was read. */
export function clientAddress(request: Request): string {
  return request[CLIENT_ADDRESS] ?? ''
}
