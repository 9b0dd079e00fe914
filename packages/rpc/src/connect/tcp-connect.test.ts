import { once } from 'node:events'
import { connect, createServer, getDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { connectTcp } from './tcp-connect.ts'

const [FIRST, SECOND] = ['127.0.0.2', '127.0.0.3']
const lookup = (_host, _options, done) =>
  done(
    null,
    [FIRST, SECOND].map((address) => ({ address, family: 4 })),
  )

async function listen(host, port = 0) {
  const server = createServer((socket) => socket.destroy())
  await new Promise((resolve) => server.listen(port, host, resolve))
  onTestFinished(() => void server.close())
  return { server, port: server.address().port }
}

/** A port that ignores connections as a firewall does: its listener accepts none, and its backlog is full. */
async function filteredPort(host, gate = new Int32Array(new SharedArrayBuffer(4))) {
  const code = `
    const { parentPort, workerData: { host, gate } } = require('node:worker_threads')
    const server = require('node:net').createServer().listen({ host, port: 0, backlog: 1 }, () => {
      parentPort.postMessage(server.address().port)
      Atomics.wait(gate, 0, 0)
    })`
  const worker = new Worker(code, { eval: true, workerData: { host, gate } })
  const [port] = await once(worker, 'message')
  const sockets = [connect(port, host), connect(port, host)]
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy()
    await worker.terminate()
  })
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  return port
}

function outcomeOf(port, lastAddress) {
  return new Promise((resolve) => {
    const connected = (socket) => {
      resolve(`connected to ${socket.remoteAddress}`)
      socket.destroy()
    }
    const failed = (error) => resolve(error.message)
    onTestFinished(connectTcp({ host: 'peer', port, lookup, lastAddress }, { connected, failed }))
  })
}

test.each([FIRST, SECOND])('if all addresses fail, the cause is that of the last used one, %s', async (lastAddress) => {
  const { server, port } = await listen(FIRST)
  await new Promise((resolve) => server.close(resolve))
  expect(await outcomeOf(port, lastAddress)).toBe(`connect ECONNREFUSED ${lastAddress}:${port}`)
})

test('a peer that has moved to another of its addresses is reached', async () => {
  const { port } = await listen(SECOND)
  expect(await outcomeOf(port, FIRST)).toBe(`connected to ${SECOND}`)
})

test.each([
  [SECOND, FIRST],
  [FIRST, SECOND],
])('a refusal at the last used address, %s, is reported although %s is filtered', async (lastAddress, filtered) => {
  const port = await filteredPort(filtered)
  expect(await outcomeOf(port, lastAddress)).toBe(`connect ECONNREFUSED ${lastAddress}:${port}`)
})

test.each([FIRST, undefined])(
  'a slow address is reached although the next one refuses, which is no evidence of an exit (last used: %s)',
  async (lastAddress) => {
    const gate = new Int32Array(new SharedArrayBuffer(4))
    const outcome = outcomeOf(await filteredPort(FIRST, gate), lastAddress)
    // Node.js would have abandoned the first address by then. The system repeats its SYN after a second.
    await sleep(getDefaultAutoSelectFamilyAttemptTimeout() + 200)
    Atomics.notify(gate, 0)
    expect(await outcome).toBe(`connected to ${FIRST}`)
  },
)

test('a filtered address does not keep the next one from being tried', async () => {
  const port = await filteredPort(FIRST)
  await listen(SECOND, port)
  expect(await outcomeOf(port, undefined)).toBe(`connected to ${SECOND}`)
})
