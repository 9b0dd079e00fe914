// Makes any client library behave like a synchronous worker, which does not read its socket during a job.
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { HOST } from './clients/shape-client.ts'

/** More than any handshake, so that the job begins with the deliveries. */
const BYTES_BEFORE_JOB = 4096
const JOB_MS = 2000

/** Relays connections to `port` until `signal` aborts, and returns its own port. Each connection has one job. */
export async function startBusyRelay(port: number, signal: AbortSignal): Promise<number> {
  const server = createServer({ noDelay: true }, (client) => {
    const broker = connect({ host: HOST, port, noDelay: true })
    broker.on('error', () => client.destroy())
    client.on('error', () => broker.destroy())
    client.pipe(broker).pipe(client)

    const beginJob = (): void => {
      if (broker.bytesRead < BYTES_BEFORE_JOB) return
      broker.off('data', beginJob).unpipe(client)
      setTimeout(() => broker.pipe(client), JOB_MS)
    }
    broker.on('data', beginJob)
  })
  await once(server.listen({ host: HOST, port: 0, signal }), 'listening')
  return (server.address() as AddressInfo).port // A TCP server's address is never a path.
}
