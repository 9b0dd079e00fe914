import { expect, test } from 'vitest'

test('two processes that start their search at the same port are given different ports', async () => {
  // Each copy of the module has its own state, as in another process, but the same process id.
  const copies = await Promise.all([1, 2].map((copy) => import(`./free-ports.ts?copy=${copy}`)))
  expect(copies[0].freePort).not.toBe(copies[1].freePort)
  const ports = new Set()
  for (let count = 0; count < 100; count += 1) for (const { freePort } of copies) ports.add(await freePort())
  expect(ports.size).toBe(200)
})

test('a range does not extend into the ports of another process', async () => {
  const copies = await Promise.all([3, 4].map((copy) => import(`./free-ports.ts?copy=${copy}`)))
  const ports = new Set()
  for (const { freePortRange } of [...copies, ...copies, ...copies]) {
    const first = await freePortRange(25)
    for (let port = first; port < first + 25; port += 1) ports.add(port)
  }
  expect(ports.size).toBe(150)
})
