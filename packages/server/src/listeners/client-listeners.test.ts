import { connect, createServer } from 'node:net'
import { SILENT_LOG } from '@warren/kernel'
import type { Broker } from '@warren/session'
import { freePort } from '@warren/testkit/nodes'
import { afterEach, expect, test, vi } from 'vitest'
import type { Fence } from '../lifecycle/fence.ts'
import { ClientListeners } from './client-listeners.ts'
import { PreLoginLimiter } from './pre-login-limiter.ts'
import { TcpListener } from './tcp-listener.ts'

const protocol = {
  name: 'idle',
  metricsLabel: 'idle',
  title: 'Idle',
  accept: () => ({ receive() {}, transportClosed() {} }),
}
const listenerOn = (port: number) => ({ protocol, address: { host: '127.0.0.1', port }, setting: 'idle.port' })
const RECEPTION = {
  broker: {} as Broker,
  fence: {} as Fence,
  log: SILENT_LOG,
  proxyTimeoutMs: undefined,
  heldCloses: { count: 0 },
  preLoginLimiter: new PreLoginLimiter({ inAll: 100, perAddress: 100 }),
}
let clientListeners: ClientListeners | undefined

afterEach(() => clientListeners?.close('stopped'))

async function createClientListeners(): Promise<{ readonly clientListeners: ClientListeners; readonly port: number }> {
  const port = await freePort()
  clientListeners = new ClientListeners([listenerOn(port)], RECEPTION)
  return { clientListeners, port }
}

function ports({ listeners }: ClientListeners): number[] {
  return listeners.map((listener) => listener.port)
}

test('it opens when nothing holds it closed any more', async () => {
  const { clientListeners, port } = await createClientListeners()
  await clientListeners.open()
  clientListeners.close('paused')
  clientListeners.close('drained')
  await clientListeners.open('paused')
  expect(ports(clientListeners)).toEqual([])
  const refused = new Promise<string | undefined>((done) => {
    connect(port, '127.0.0.1').once('error', (error: NodeJS.ErrnoException) => done(error.code))
  })
  expect(await refused).toBe('ECONNREFUSED')
  await clientListeners.open('drained')
  expect(ports(clientListeners)).toEqual([port])
})

test('openings at the same time open it once, and one that is overtaken by a closure opens nothing', async () => {
  const { clientListeners, port } = await createClientListeners()
  await Promise.all([clientListeners.open(), clientListeners.open('drained'), clientListeners.open('paused')])
  expect(ports(clientListeners)).toEqual([port])
  clientListeners.close('drained')
  const opening = clientListeners.open('drained')
  clientListeners.close('paused')
  await opening
  expect(ports(clientListeners)).toEqual([])
  await clientListeners.open('paused')
  expect(ports(clientListeners)).toEqual([port])
})

test('an opening that fails can be repeated', async () => {
  const { clientListeners, port } = await createClientListeners()
  const other = createServer()
  await new Promise<void>((listens) => other.listen(port, '127.0.0.1', listens))
  await expect(clientListeners.open()).rejects.toThrow('is in use')
  await new Promise((closed) => other.close(closed))
  await clientListeners.open()
  expect(ports(clientListeners)).toEqual([port])
})

test('a closure closes also what is open while the next port is being opened', async () => {
  const { port } = await createClientListeners()
  const { listen } = TcpListener
  let openSecond: () => void = () => undefined
  vi.spyOn(TcpListener, 'listen').mockImplementation(async (options, dependencies) => {
    if (options.address.port !== port) await new Promise<void>((open) => (openSecond = open)) // Its host name is being looked up.
    return listen(options, dependencies)
  })
  clientListeners = new ClientListeners([listenerOn(port), listenerOn(0)], RECEPTION)
  const opening = clientListeners.open()
  await vi.waitFor(() => expect(TcpListener.listen).toHaveBeenCalledTimes(2), 20_000)
  clientListeners.close('paused')
  const outcome = new Promise<string | undefined>((done) => {
    const socket = connect(port, '127.0.0.1')
    socket.once('error', (error: NodeJS.ErrnoException) => done(error.code))
    socket.once('connect', () => done('connected'))
  })
  const result = await outcome
  openSecond()
  await opening
  vi.restoreAllMocks()
  expect(result).toBe('ECONNREFUSED')
})

test('a probe names the closed ports that cannot be bound, and leaves the others free (SWITCH-6)', async () => {
  const { clientListeners, port } = await createClientListeners()
  clientListeners.close('standby')
  const other = createServer()
  await new Promise((resolve) => other.listen(port, '127.0.0.1', resolve))
  expect(await clientListeners.probe()).toEqual([expect.stringContaining(`${port} is in use`)])

  other.close()
  expect(await Promise.all([clientListeners.probe(), clientListeners.probe()])).toEqual([[], []])
  await clientListeners.open('standby')
  expect(ports(clientListeners)).toEqual([port])
})
