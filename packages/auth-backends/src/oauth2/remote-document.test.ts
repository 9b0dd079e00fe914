import { expect, test } from 'vitest'
import { checkDiscovery } from './remote-document.ts'

const ADDRESS = 'https://id.example/realms/mq/.well-known/openid-configuration?appid=1'
const DOCUMENT = { issuer: 'https://id.example/realms/mq', jwks_uri: 'https://keys.example/certs' }

test.each([DOCUMENT.issuer, `${DOCUMENT.issuer}/`])('a document with the issuer %s passes both checks', (issuer) => {
  expect(() => checkDiscovery({ ...DOCUMENT, issuer }, ADDRESS, { issuer: true, httpsEndpoints: true })).not.toThrow()
})

test.each([undefined, 7, 'http://id.example/realms/mq', 'https://id.example/realms/m', 'https://other.example'])(
  'the issuer %s is refused only by verify_issuer',
  (issuer) => {
    const document = { ...DOCUMENT, issuer }
    expect(() => checkDiscovery(document, ADDRESS, { issuer: true, httpsEndpoints: false })).toThrow('verify_issuer')
    expect(() => checkDiscovery(document, ADDRESS, { issuer: false, httpsEndpoints: true })).not.toThrow()
  },
)

test.each(['jwks_uri', 'authorization_endpoint', 'token_endpoint', 'end_session_endpoint'])(
  'a plain %s is refused only by verify_https_endpoints',
  (field) => {
    const document = { ...DOCUMENT, [field]: 'http://id.example/x' }
    expect(() => checkDiscovery(document, ADDRESS, { issuer: false, httpsEndpoints: true })).toThrow(field)
    expect(() => checkDiscovery(document, ADDRESS, { issuer: true, httpsEndpoints: false })).not.toThrow()
  },
)
