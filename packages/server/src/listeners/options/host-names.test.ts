import { expect, test, vi } from 'vitest'
import { HostNames } from './host-names.ts'

test('an address is looked up once, and is shown until it has a name', async () => {
  const reverse = vi.fn().mockResolvedValueOnce(['app.example.org']).mockRejectedValueOnce(new Error('no name'))
  const names = new HostNames(() => ({ hostNames: reverse }))
  const hosts = ['192.0.2.1', '192.0.2.1', '192.0.2.2'].map((address) => names.of(address))
  expect(hosts[0].name).toBe('192.0.2.1')
  await Promise.resolve()
  expect(hosts.map(({ name }) => name)).toEqual(['app.example.org', 'app.example.org', '192.0.2.2'])
})
