import { SILENT_LOG } from '@warren/kernel'
import { flagFor } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { IdentityStore } from '../lifecycle/identity-store.ts'
import { encryptionFor, requireEncryptionWithFlag } from './encryption.ts'
import { newIdentity } from './identity.ts'

const BLANK = newIdentity('rabbit@a')
const MEMBER = { ...BLANK, incarnation: 1, contacts: [{ name: 'rabbit@b' }] }
const encryptionOf = (encryptsInterNode, identity, direction) =>
  encryptionFor({ encryptsInterNode }, () => identity)(direction)

test.each([
  ['a new node', BLANK, 'required', 'required'],
  ['a single node without the flag', { ...BLANK, incarnation: 1 }, 'preferred', 'required'],
  ['a member without the flag', MEMBER, 'preferred', 'preferred'],
  ['a member with the flag', { ...MEMBER, requiresEncryption: true }, 'required', 'required'],
])('the encryption of %s', (_, identity, incoming, outgoing) => {
  expect(encryptionOf(true, identity, 'incoming')).toBe(incoming)
  expect(encryptionOf(true, identity, 'outgoing')).toBe(outgoing)
  expect(encryptionOf(false, identity, 'outgoing')).toBe('off')
})

test.each(['onEvents', 'onRestored'])('ENCRYPT-3: the flag is enforced and stored once, after %s', async (source) => {
  const disk = { replaceFile: vi.fn(async () => undefined) }
  const identity = new IdentityStore({ disk }, MEMBER)
  const service = { current: { featureFlags: new Set() }, onEvents: vi.fn(), onRestored: vi.fn() }
  const enforced: string[] = []
  const interNode = { enforceEncryption: () => enforced.push(encryptionOf(true, identity.now, 'incoming')) }
  requireEncryptionWithFlag(service, identity, { disk, interNode, log: SILENT_LOG })
  const [notify] = service[source].mock.lastCall

  notify()
  expect(enforced).toEqual([])
  service.current.featureFlags.add(flagFor('requiredEncryption'))
  notify()
  notify()
  expect(enforced).toEqual(['required'])
  await identity.written()
  expect(JSON.parse(disk.replaceFile.mock.lastCall[1])).toMatchObject({ requiresEncryption: true })
})
