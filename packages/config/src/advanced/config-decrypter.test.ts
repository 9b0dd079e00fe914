/** The encrypted values were made by RabbitMQ 4.2.5, with the passphrase `phrase`. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { advanced, config, type Given, problems } from '../../test-support/config-fixture.ts'
import { parseErlangTerm } from '../erlang/erlang-terms.ts'
import { decodeExternalTerm } from '../erlang/external-term.ts'
import { ConfigDecrypter } from './config-decrypter.ts'

const SECRET = 'kaqy/YPBeGT8BYjEudc1mGdfRNpns+AF6rjhAMUNfIunzHKNH8bFYf1qhdL7l3Y0'

function withDecoder(passphrase: string, lines: string, settings = ''): Given {
  return advanced(`{rabbit, [${settings}{config_entry_decoder, [{passphrase, ${passphrase}}]}]}`, lines)
}

test.each([
  [
    'aes_256_cbc',
    'sha512',
    1000,
    'S6ZKnVZ7MEkO0vl9CN1A141prZ478UvzO+QOLfe6kIFBKrF4lagKH6WZN85aG3J4aAvXg/5qaY1wzQV6pVh0bw==',
    '"amqp://u:p@h"',
  ],
  ['des_ede3_cbc', 'sha', 5, 'DAgZDqTuVQ6tJvj2FDyohh9iDwLOMpZn8kmslBKtCnf3OeWcvoAkjQ==', 'secret'],
  ['chacha20', 'sha3_256', 5, 'BubIiwMEfrpDA3Gyu9iTEw9e8QJdsJ8YmN0YzJf1i0GzOJQ3YXAQQblKStog', 'secret'],
  [
    'aes_256_cfb128',
    'sha256',
    10,
    'Xr2jbepT/QNNcFNemvH23VPJZF9zKNe+eXt3EycIzRfBA3Cq9KnJUWqVeybP2W3n3xZqZ1osgmQUn3NbF0y9yZwDGeG60JBjA+SM4rMeV1JJPvkD3ZbExlpaXw0xCiwN',
    '[{a, 1, -70000, 2.5, x, #{k => [233, 8364]}, 5000000000}]',
  ],
])('decrypts %s with %s', (cipher, hash, iterations, encoded, plain) => {
  const decoder = parseErlangTerm(
    `[{passphrase, "phrase"}, {cipher, ${cipher}}, {hash, ${hash}}, {iterations, ${iterations}}].`,
  )
  const sources = { workingDirectory: '/', environment: {}, readFile: () => expect.unreachable() }
  expect(new ConfigDecrypter(decoder, sources).decryptTerm([{ tuple: ['encrypted', encoded] }])).toEqual({
    ok: true,
    value: [parseErlangTerm(`${plain}.`)],
  })
})

test('a secret is decrypted in every spelling', () => {
  const fromFile = withDecoder('{file, "/phrase"}', `default_pass = encrypted:${SECRET}`)
  for (const given of [
    withDecoder('<<"phrase">>', `default_pass = encrypted:${SECRET}`),
    withDecoder('<<"phrase">>', `default_pass = other_tag:${SECRET}`),
    withDecoder('<<"phrase">>', `default_pass = {encrypted,<<"${SECRET}">>}`),
    withDecoder('"phrase"', '', `{default_pass, {encrypted, <<"${SECRET}">>}}, `),
    { ...withDecoder('"phrase"', ''), environment: { RABBITMQ_DEFAULT_PASS: `encrypted:${SECRET}` } },
    { files: { ...fromFile.files, '/phrase': 'phrase\r\nsecond line' } },
  ])
    expect(config(given).defaultPassword).toBe('secret')
  expect(config(withDecoder('"phrase"', 'default_pass = with:colon')).defaultPassword).toBe('with:colon')
})

test.each<[Given | string, string]>([
  [`default_pass = encrypted:${SECRET}`, 'no passphrase is configured'],
  [`ssl_options.password = encrypted:${SECRET}`, 'no passphrase is configured'],
  [withDecoder('"wrong"', `default_pass = encrypted:${SECRET}`), 'check the passphrase'],
  [withDecoder('"phrase"', 'default_pass = encrypted:abc'), 'check the passphrase'],
  [withDecoder('prompt', '', `{default_pass, {encrypted, <<"${SECRET}">>}}, `), 'does not prompt'],
  [withDecoder('{file, "/none"}', `default_pass = encrypted:${SECRET}`), '/none cannot be read'],
])('a value that cannot be decrypted refuses the start (%#)', (given, reason) => {
  expect(problems(given)).toEqual([expect.stringContaining(reason)])
  expect(problems(given)[0]).not.toContain(SECRET)
})

test('the bytes that a wrong passphrase gives never make the term decoder throw', async () => {
  const byte = fc.constantFrom(0, 0, 0, 1, 2, 255, 70, 97, 98, 100, 104, 106, 107, 108, 109, 110, 116, 119)
  await fc.assert(
    fc.property(fc.array(byte, { maxLength: 30 }), (bytes) => void decodeExternalTerm(Buffer.from([131, ...bytes]))),
    { seed: 20_261_226, numRuns: 3000 },
  )
  expect(decodeExternalTerm(Buffer.from(`83${'6801'.repeat(100_000)}6a`, 'hex'))).toBeUndefined()
})
