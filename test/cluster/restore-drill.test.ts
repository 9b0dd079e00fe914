// The copy of a restore drill runs beside production. Real processes.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { cpSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { freePort, LocalNode, startCluster } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

test('DETACH-4: a copy that runs alone connects to no member of the original cluster', {
  timeout: 120_000,
}, async () => {
  // grpc-js repeats a refused connection after a second, even if its client is closed. This process therefore connects
  // to the members' ports too, because it has polled them while they started.
  const ownSockets = []
  const recordSocket = ({ socket }) => ownSockets.push(socket)
  subscribe('net.client.socket', recordSocket)
  onTestFinished(() => unsubscribe('net.client.socket', recordSocket))

  const production = await startCluster(2, { joined: true })
  onTestFinished(() => production.close())
  await production.node(1).mustCtl('add_vhost', 'orders')
  for (const node of production.nodes) await node.kill()

  // These listeners take the places of the members.
  const accepted = []
  for (const { options } of production.nodes) {
    const server = createServer((socket) => {
      socket.on('error', () => socket.destroy())
      accepted.push({ port: socket.localPort, remotePort: socket.remotePort, socket })
    })
    await new Promise((resolve) => server.listen(options.clusterPort, resolve))
    onTestFinished(() => server.close())
  }
  onTestFinished(() => {
    for (const { socket } of accepted) socket.destroy()
  })

  const { name, options } = production.node(1)
  const folder = `${options.folder}.copy`
  cpSync(options.folder, folder, { recursive: true, filter: (path) => !path.includes('node.pid') })
  const own = { amqpPort: await freePort(), clusterPort: await freePort(), cookieFile: join(folder, '.erlang.cookie') }
  const copy = new LocalNode({ ...options, ...own, name: 'drill@localhost', folder })
  onTestFinished(() => copy.kill())
  await copy.mustCtl('detach_copy', '--data-dir', folder, '--alone', name, copy.name)
  copy.start()
  await copy.ready()

  expect((await copy.list('list_vhosts', ['name'])).rows).toContainEqual({ name: 'orders' })
  const ownPorts = ownSockets.map(({ localPort }) => localPort)
  const fromCopy = accepted.filter(({ remotePort }) => !ownPorts.includes(remotePort))
  expect(fromCopy.map(({ port }) => port)).toEqual([])
})
