import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { config, problems } from '../../../config/test-support/config-fixture.ts'
import { TrustedProxies } from './trusted-proxies.ts'

const LIST = 'trusted_proxies.1 = 10.0.5.0/24\ntrusted_proxies.2 = 2001:db8:5::1'
const PROXY = '10.0.5.1'
const CLIENT = '192.0.2.7'
const byDefault = new TrustedProxies(config(LIST))
const byForwarded = new TrustedProxies(config(`${LIST}\ntrusted_proxy_header = forwarded`))

test('no proxy is trusted by default', () => {
  expect(new TrustedProxies(config('')).clientOf('127.0.0.1', { 'x-forwarded-for': CLIENT })).toBe('127.0.0.1')
})

test.each([
  [PROXY, CLIENT],
  [`::ffff:${PROXY}`, CLIENT],
  ['2001:db8:5::1', CLIENT],
  ['10.0.6.1', '10.0.6.1'],
  ['2001:db8:5::2', '2001:db8:5::2'],
  ['fe80::1%eth0', 'fe80::1%eth0'],
  ['', ''],
])('a forwarded request from "%s" has the client "%s"', (peer, expected) => {
  expect(byDefault.clientOf(peer, { 'x-forwarded-for': CLIENT })).toBe(expected)
})

test.each([
  [`127.0.0.1, ${CLIENT}`, CLIENT],
  [`127.0.0.1, ${CLIENT},10.0.5.2`, CLIENT],
  ['10.0.5.3, 10.0.5.2', '10.0.5.3'],
  [`${CLIENT}:4711`, CLIENT],
  [`::FFFF:${CLIENT}`, CLIENT],
  ['2001:DB8:0::7', '2001:db8::7'],
  ['[2001:db8::7]:4711', '2001:db8::7'],
  [`${CLIENT}, unknown`, PROXY],
  [`${CLIENT}, unknown, 10.0.5.2`, '10.0.5.2'],
  [`${CLIENT},`, PROXY],
  ['unix:/socket', PROXY],
  [undefined, PROXY],
])('X-Forwarded-For: %s names %s', (header, expected) => {
  expect(byDefault.clientOf(PROXY, { 'x-forwarded-for': header, forwarded: 'for=127.0.0.1' })).toBe(expected)
})

test.each([
  [`for=127.0.0.1, proto=https;For=${CLIENT};by=_edge`, CLIENT],
  [`for=${CLIENT}, for="10.0.5.2:4711"`, CLIENT],
  ['for="[2001:db8::7]:_port"', '2001:db8::7'],
  [`for=127.0.0.1;a=", for=${CLIENT}`, CLIENT],
  [`for=${CLIENT};host="a,for=127.0.0.1;b=\\""`, CLIENT],
  [`host="a;for=127.0.0.1";for=${CLIENT}`, CLIENT],
  [`for=${CLIENT};for=127.0.0.1`, PROXY],
  ['for=127.0.0.1, for=_hidden', PROXY],
  ['for=127.0.0.1, proto=https', PROXY],
  [undefined, PROXY],
])('Forwarded: %s names %s', (header, expected) => {
  expect(byForwarded.clientOf(PROXY, { forwarded: header, 'x-forwarded-for': '127.0.0.1' })).toBe(expected)
})

test('nothing that a client sends changes its address', async () => {
  const text = fc.string({ unit: fc.constantFrom('"', '\\', ',', ';', '=', ' ', 'for=', '127.0.0.1', PROXY) })
  await fc.assert(
    fc.property(text, text, (sent, host) => {
      const forwarded = `${sent}, host=${JSON.stringify(host)};for=${CLIENT};a=${JSON.stringify(host)}`
      expect(byForwarded.clientOf(PROXY, { forwarded })).toBe(CLIENT)
      expect(byDefault.clientOf(PROXY, { 'x-forwarded-for': `${sent}, ${CLIENT}` })).toBe(CLIENT)
    }),
    { numRuns: 1_000 },
  )
})

test.each([
  ['proxy.example', 'invalid address'],
  ['10.0.5.0/', 'invalid address'],
  ['10.0.5.0/33', 'longer than 32 bits'],
  ['0.0.0.0/0', 'every client could choose its own address'],
])('trusted_proxies.1 = %s prevents the start', (value, reason) => {
  expect(problems(`trusted_proxies.1 = ${value}`)).toEqual([expect.stringContaining(reason)])
})
