/** Opens the connection to an LDAP server. ldapts would leave the choice between the server's addresses to Node.js. */
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { connectToHost, type OutgoingContext } from '@warren/platform'

/** The server's name, with the TLS options if the connection uses TLS or StartTLS. */
export type Identity = OutgoingContext & { readonly host: string }

const LDAP_PORT = 389
const LDAPS_PORT = 636

/** For `ldaps:`, resolves after the server's certificate has been verified. */
export function openSocket(url: URL, identity: Identity, timeoutMs: number): Promise<Socket> {
  const { host } = identity
  const isSecure = url.protocol === 'ldaps:'
  const port = Number(url.port) || (isSecure ? LDAPS_PORT : LDAP_PORT)
  const open = (route: object): Socket =>
    isSecure ? connectTls({ ...identity, port, ...route }) : connect({ host, port, ...route })
  return new Promise((resolve, reject) => {
    const failed = (error: Error): void => {
      clearTimeout(timer)
      cancel()
      reject(error)
    }
    const connected = (socket: Socket): void => {
      const succeed = (): void => {
        clearTimeout(timer)
        resolve(socket)
      }
      cancel = () => socket.destroy()
      socket.on('error', failed)
      if (isSecure) socket.once('secureConnect', succeed)
      else succeed()
    }
    const timer = setTimeout(() => failed(new Error('Connection timeout')), timeoutMs)
    let cancel = connectToHost({ host, open }, { connected, failed })
  })
}
