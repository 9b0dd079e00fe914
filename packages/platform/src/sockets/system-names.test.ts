import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { SystemNames } from './system-names.ts'

const directory = mkdtempSync(join(tmpdir(), 'warren-names-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** `records`: the answers of DNS, by type and name. The system's lookup finds only 10.0.0.5. */
function namesWith(hosts: string | undefined, records: Record<string, string[]> = {}): SystemNames {
  const hostsFile = join(directory, hosts === undefined ? 'missing' : 'hosts')
  if (hosts !== undefined) writeFileSync(hostsFile, hosts)
  const ask = (type: string) => async (name: string) =>
    records[`${type} ${name}`] ?? Promise.reject(new Error('NXDOMAIN'))
  const resolver = { resolve4: ask('A'), resolve6: ask('AAAA'), resolvePtr: ask('PTR') }
  return new SystemNames({ hostsFile, resolver, lookUp: async () => [{ address: '10.0.0.5' }] })
}

test.each([
  ['Docker', '127.0.0.1\tlocalhost\nfe00::0\tip6-localnet\n10.0.0.5\tmq1\n', ['mq1']],
  ['Kubernetes', '# Kubernetes-managed hosts file.\n10.0.0.5\tmq-0.nodes.svc\tmq-0\n', ['mq-0.nodes.svc', 'mq-0']],
  ['Debian', '127.0.1.1 other\n10.0.0.5   mq.example mq # the broker\n10.0.0.5 later\n', ['mq.example', 'mq']],
  ['Notepad', '\ufeff10.0.0.5 mq\r\n', ['mq']],
  ['a careless editor', '10.0.0.5\n#10.0.0.5 old\nmq 10.0.0.5\n\0\n  10.0.0.5 mq', ['mq']],
])('a hosts file of %s gives all names of the first line', async (_, hosts, names) => {
  expect(await namesWith(hosts).hostNames('10.0.0.5')).toEqual(names)
})

test('every spelling of an IPv6 address finds its line', async () => {
  const names = namesWith('FD00:0:0:0:0:0:0:0B six\nfe80::1%lo0 link\n10.0.0.5 four')
  expect(await names.hostNames('fd00::b')).toEqual(['six'])
  expect(await names.hostNames('fe80::1%eth0')).toEqual(['link'])
  expect(await names.hostNames('::ffff:10.0.0.5')).toEqual(['four'])
})

test.each([
  ['10.0.0.5', '5.0.0.10.in-addr.arpa'],
  ['fd00:12::ab', `b.a.${'0.'.repeat(22)}2.1.0.0.0.0.d.f.ip6.arpa`],
  ['::1.2.3.4', `4.0.3.0.2.0.1.0.${'0.'.repeat(24)}ip6.arpa`],
  ['1:2:3:4:5:6:7:8', '8.0.0.0.7.0.0.0.6.0.0.0.5.0.0.0.4.0.0.0.3.0.0.0.2.0.0.0.1.0.0.0.ip6.arpa'],
])('without a hosts file, the names of %s are its sorted PTR records', async (address, pointer) => {
  expect(await namesWith(undefined, { [`PTR ${pointer}`]: ['b', 'a'] }).hostNames(address)).toEqual(['a', 'b'])
})

test('an address without a name is an error, and so is text that is no address', async () => {
  await expect(namesWith('').hostNames('10.0.0.6')).rejects.toThrow('NXDOMAIN')
  await expect(namesWith('').hostNames('unknown')).rejects.toThrow('not an IP address')
})

test('a line in the hosts file does not hide the records of its name', async () => {
  const records = { 'A mq': ['10.0.0.5', '10.0.0.6'], 'AAAA mq': ['fd00::6'] }
  expect(await namesWith('10.0.0.5 MQ', records).addresses('mq')).toEqual(['10.0.0.5', '10.0.0.6', 'fd00::6'])
  expect(await namesWith('10.0.0.5 mq').addresses('mq')).toEqual(['10.0.0.5'])
})
