/**
 * The TLS options `cert`, `key` and `dh`, which have DER data in place of a file name. As in Erlang, each overrides its
 * file. The binaries of `advanced.config` arrive here in Base64, which is also their form in `rabbitmq.conf`.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { lenient, optional, type Setting } from '../values/setting.ts'
import type { SettingType } from '../values/setting-type.ts'

/** In PEM format. */
export interface InlineIdentity {
  /** Replaces the contents of `certFile`. */
  readonly inlineCertificates?: readonly string[] | undefined
  /** Replaces the contents of `keyFile`. */
  readonly inlineKey?: string | undefined
}

type Named = Pick<Setting<unknown>, 'aliases' | 'sameAs'> & { readonly key: string }

const KEY_TYPES = ['RSAPrivateKey', 'DSAPrivateKey', 'PrivateKeyInfo']
const KEY_ENCODINGS = ['pkcs8', 'pkcs1', 'sec1'] as const
/** A sequence with a length of two bytes, whose first item is an integer. OpenSSL skips anything else without an error. */
const DH_START = /^3082....02/

const CERTIFICATES = derType('certificates', (value) =>
  attempt(() => value.split(/\s+/).map((one) => new X509Certificate(Buffer.from(one, 'base64')).toString())),
)

const PRIVATE_KEY = derType('an unencrypted private key', (value) => {
  const key = Buffer.from(value, 'base64')
  const decoded = KEY_ENCODINGS.map((type) => attempt(() => createPrivateKey({ key, format: 'der', type }))).find(
    (one) => one.ok,
  )
  return decoded ? ok(decoded.value.export({ type: 'pkcs8', format: 'pem' }).toString()) : fail('not a private key')
})

/** The parsed value is PEM. */
export const DH_PARAMETERS = derType('Diffie-Hellman parameters', (value) => {
  const der = Buffer.from(value, 'base64')
  if (!DH_START.test(der.toString('hex'))) return fail('not parameters of at least 2048 bits')
  const lines = der.toString('base64').replace(/.{1,64}/g, '$&\n')
  const dhparam = `-----BEGIN DH PARAMETERS-----\n${lines}-----END DH PARAMETERS-----\n`
  const context = attempt(() => createSecureContext({ dhparam }))
  return context.ok ? ok(dhparam) : context
})

export function inlineSettings(named: (option: string) => Named) {
  const key = named('key')
  const typedKeys = [key.key, ...(key.aliases ?? [])].flatMap((name) => KEY_TYPES.map((type) => `${name}.${type}`))
  return lenient({
    Certificates: optional({
      ...named('cert'),
      type: CERTIFICATES,
      text: 'Replaces `certfile`. In `advanced.config`, a binary or a list of them.',
    }),
    Key: optional({
      ...key,
      aliases: [...(key.aliases ?? []), ...typedKeys],
      type: PRIVATE_KEY,
      text: 'Replaces `keyfile`. In `advanced.config`, `{Type, Binary}`.',
      isSecret: true,
    }),
  })
}

function derType<Value>(subject: string, parse: (value: string) => Result<Value, string>): SettingType<Value> {
  return { right: `${subject} in Base64-encoded DER`, example: 'MIIB...', parse }
}

function attempt<Value>(decode: () => Value): Result<Value, string> {
  try {
    return ok(decode())
  } catch (error) {
    return fail(errorMessage(error))
  }
}
