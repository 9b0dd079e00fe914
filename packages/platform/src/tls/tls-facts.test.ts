import { expect, test } from 'vitest'
import { suiteFacts } from './tls-facts.ts'

test.each([
  ['TLS_AES_256_GCM_SHA384', 'any aes_256_gcm aead'],
  ['TLS_CHACHA20_POLY1305_SHA256', 'any chacha20_poly1305 aead'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'ecdhe_ecdsa aes_128_gcm aead'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ecdhe_rsa chacha20_poly1305 aead'],
  ['TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA', 'ecdhe_ecdsa aes_128_cbc sha'],
  ['TLS_RSA_WITH_AES_256_CBC_SHA256', 'rsa aes_256_cbc sha256'],
])('%s in the words that RabbitMQ has for it', (name, words) => {
  const { keyExchange, cipher, hash } = suiteFacts(name)
  expect(`${keyExchange} ${cipher} ${hash}`).toBe(words)
})
