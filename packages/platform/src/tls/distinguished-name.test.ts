import { X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority, type Wanted } from '@warren/testkit/certificates'
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import type { CertificateName } from '../../../config/src/login/login-settings.ts'
import { certificateNames, commonName, distinguishedName } from './distinguished-name.ts'
import { certificateUser } from './tls-facts.ts'

const authority = new Authority()
afterAll(() => authority.remove())

function issue(wanted: Wanted): X509Certificate {
  authority.issue('client', wanted)
  return new X509Certificate(readFileSync(authority.file('client')))
}

function userOf(certificate: X509Certificate, name: Partial<CertificateName> = {}): string | undefined {
  const subject = certificateNames(certificate.raw)?.subject ?? []
  return certificateUser(certificate, subject, { from: 'distinguishedName', type: 'dns', index: 0, ...name })
}

// The expected names are the output of RabbitMQ 4.2.5 for the same certificates.
test.each([
  ['/C=DE/O=Example, Inc./CN=client/emailAddress=a@b.c', 'EMAILADDRESS=a@b.c,CN=client,O=Example\\, Inc.,C=DE'],
  ['/postalCode=10115/street=Main/CN=orders', 'CN=orders,2.5.4.9=Main,2.5.4.17=10115'],
  [
    '/organizationIdentifier=NTRDE-1/businessCategory=Bank/dnQualifier=one',
    '2.5.4.46=one,2.5.4.15=Bank,2.5.4.97=NTRDE-1',
  ],
  ['/jurisdictionC=DE/DC=org/UID=u1/GN=Ann/SN=Lee', 'SN=Lee,GIVENNAME=Ann,UID=u1,DC=org,1.3.6.1.4.1.311.60.2.1.3=DE'],
  ['/OU=a+CN=b/O=#1 ~Müller=x; ', 'O=\\#1 \\7EM\\C3\\BCller=x\\;\\ ,CN=b+OU=a'],
])('the subject %s has the name that RabbitMQ gives it', (subject, expected) => {
  expect(userOf(issue({ subject }))).toBe(expected)
})

test('several common names keep the order of the certificate', () => {
  const certificate = issue({ subject: '/DC=org/CN=Users/CN=Müller, Ann' })
  expect(userOf(certificate, { from: 'commonName' })).toBe('Users,Müller, Ann')
})

test('BMP and Teletex strings are decoded', () => {
  writeFileSync(join(authority.folder, 'old.cnf'), '[req]\ndistinguished_name = dn\nstring_mask = default\n[dn]\n')
  const key = ['-key', 'ca-key.pem', '-config', 'old.cnf']
  const pem = authority.openssl('req', '-x509', ...key, '-utf8', '-subj', '/O=ü/CN=ж')
  expect(userOf(new X509Certificate(pem))).toBe('CN=\\D0\\B6,O=\\C3\\BC')
})

test('a certificate with an empty subject is identified by its alternative names only', () => {
  const others = 'otherName:1.2.3;UTF8:x,otherName:msUPN;UTF8:ann@corp'
  const certificate = issue({ subject: '/', alternativeNames: `URI:spiffe://shop/a,IP:2001:db8::1,${others}` })
  const alternative = (type: CertificateName['type'], index = 0) =>
    userOf(certificate, { from: 'alternativeName', type, index })
  expect([userOf(certificate), userOf(certificate, { from: 'commonName' })]).toEqual([undefined, undefined])
  expect([alternative('uri'), alternative('ip'), alternative('dns')]).toEqual([
    'spiffe://shop/a',
    '2001:db8::1',
    undefined,
  ])
  expect([alternative('otherName'), alternative('otherName', 1)]).toEqual([undefined, 'ann@corp'])
})

test('a damaged certificate yields names or undefined, never an exception', async () => {
  const { raw } = issue({ subject: '/C=DE/OU=a+CN=b/postalCode=1/CN=Müller' })
  const edits = fc.array(fc.tuple(fc.nat(220), fc.nat(255)), { minLength: 1, maxLength: 4 })
  const outcomes = new Set<boolean>()
  const check = fc.property(edits, fc.option(fc.nat(raw.length)), (changes, length) => {
    const der = Buffer.from(raw.subarray(0, length ?? raw.length))
    for (const [at, byte] of changes) der[at] = byte
    const names = certificateNames(der)
    outcomes.add(names === undefined)
    if (names === undefined) return
    commonName(names.subject)
    expect(distinguishedName(names.subject) + distinguishedName(names.issuer)).toMatch(/^[\x20-\x7d]*$/)
  })
  await fc.assert(check, { seed: 1, numRuns: 10_000 })
  expect(outcomes.size).toBe(2)
})
