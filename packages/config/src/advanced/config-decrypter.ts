/**
 * Decrypts values made by `rabbitmqctl encode` and `encrypt_conf_value`, with the parameters in
 * `rabbit.config_entry_decoder`. A value is base64 of: a 16-byte PBKDF2 salt, the IV, the padded and encrypted term.
 */
import { createDecipheriv, getCipherInfo, pbkdf2Sync } from 'node:crypto'
import { resolve } from 'node:path'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { type ErlangTerm, isList, parseErlangTerm, propertiesOf, textOf, tupleOf } from '../erlang/erlang-terms.ts'
import { decodeExternalTerm } from '../erlang/external-term.ts'
import type { FileSources } from '../file/config-files.ts'

const SALT_BYTES = 16
/** RabbitMQ's default is 1 and its documentation suggests 1,000. This many take a few seconds. */
const ITERATIONS_MAX = 10_000_000
/** Erlang's names, where replacing `_` with `-` does not give OpenSSL's. */
const HASHES: Readonly<Record<string, string>> = { sha: 'sha1', blake2b: 'blake2b512', blake2s: 'blake2s256' }

interface Parameters {
  readonly passphrase: string
  readonly cipher: string
  readonly hash: string
  readonly iterations: number
}

export class ConfigDecrypter {
  readonly #decoder: ErlangTerm | undefined
  readonly #sources: FileSources

  /** `decoder`: the value of `rabbit.config_entry_decoder`. It is only examined once a value needs it. */
  constructor(decoder: ErlangTerm | undefined, sources: FileSources) {
    this.#decoder = decoder
    this.#sources = sources
  }

  /** Replaces every `{encrypted, Base64}` in a term. */
  decryptTerm(term: ErlangTerm): Result<ErlangTerm, string> {
    let problem: string | undefined
    const visit = (part: ErlangTerm): ErlangTerm => {
      if (typeof part !== 'object' || problem !== undefined) return part
      if (isList(part)) return part.map(visit)
      if ('map' in part) return { map: part.map.map(([key, value]) => [key, visit(value)]) }
      if (part.tuple.length !== 2 || part.tuple[0] !== 'encrypted') return { tuple: part.tuple.map(visit) }
      const plain = this.#decrypt(textOf(part.tuple[1]) ?? '')
      if (!plain.ok) problem = plain.error
      return plain.ok ? plain.value : part
    }
    const decrypted = visit(term)
    return problem === undefined ? ok(decrypted) : fail(problem)
  }

  /** Returns the plain text of a secret that is written as `encrypted:Base64` or `{encrypted, ...}`, or else the value. */
  decryptSecret(value: string): Result<string, string> {
    const [, tag, tagged] = /^(\w+):(.*)$/s.exec(value) ?? []
    const [termTag, inTerm] = tupleOf(parseErlangTerm(`${value}.`)) ?? []
    const encoded = termTag === 'encrypted' ? (textOf(inTerm) ?? '') : tagged
    if (encoded === undefined) return ok(value)
    const plain = this.#decrypt(encoded)
    // RabbitMQ decrypts after any tag. A password that merely contains a colon stays as it is.
    if (!plain.ok) return tag === 'encrypted' || termTag === 'encrypted' ? plain : ok(value)
    const text = textOf(plain.value)
    return text === undefined ? fail('the encrypted value is not a string') : ok(text)
  }

  #decrypt(encoded: string): Result<ErlangTerm, string> {
    const parameters = this.#parameters()
    if (!parameters.ok) return fail(`cannot decrypt the encrypted value: ${parameters.error}`)
    const bytes = decryptBytes(Buffer.from(encoded, 'base64'), parameters.value)
    const term = bytes.ok ? decodeExternalTerm(bytes.value) : undefined
    if (term !== undefined) return ok(term)
    const reason = bytes.ok ? '' : ` (${bytes.error})`
    return fail(
      `cannot decrypt the encrypted value${reason}: check the passphrase, cipher, hash and iterations in config_entry_decoder`,
    )
  }

  #parameters(): Result<Parameters, string> {
    const options = new Map(propertiesOf(this.#decoder))
    const passphrase = this.#passphrase(options.get('passphrase'))
    if (!passphrase.ok) return passphrase
    const iterations = Number(textOf(options.get('iterations') ?? 1))
    if (!(iterations <= ITERATIONS_MAX)) return fail(`iterations must be a number up to ${ITERATIONS_MAX}`)
    const cipher = textOf(options.get('cipher')) ?? 'aes_128_cbc'
    return ok({ passphrase: passphrase.value, cipher, hash: textOf(options.get('hash')) ?? 'sha256', iterations })
  }

  #passphrase(given: ErlangTerm | undefined): Result<string, string> {
    const advice = 'set {rabbit, [{config_entry_decoder, [{passphrase, {file, "PATH"}}]}]} in advanced.config'
    if (given === 'prompt') return fail(`Warren does not prompt for a passphrase; ${advice}`)
    const [kind, path] = tupleOf(given) ?? []
    if (kind === 'file' && typeof path === 'string') {
      const content = this.#sources.readFile(resolve(this.#sources.workingDirectory, path))
      return content.ok ? ok(content.value.split(/\r?\n/)[0] ?? '') : fail(`${path} cannot be read: ${content.error}`)
    }
    const text = textOf(given)
    return text === undefined || text === 'undefined' ? fail(`no passphrase is configured; ${advice}`) : ok(text)
  }
}

function decryptBytes(bytes: Buffer, { passphrase, cipher, hash, iterations }: Parameters): Result<Buffer, string> {
  const name = cipher
    .replace(/^aes_(cbc|cfb)(128|256)$/, 'aes_$2_$1') // The names before Erlang 24.
    .replace(/cfb128$/, 'cfb')
    .replaceAll('_', '-')
  const info = getCipherInfo(name)
  if (info === undefined) return fail(`the cipher ${cipher} is not supported`)
  const dataAt = SALT_BYTES + (info.ivLength ?? 0)
  try {
    const digest = Object.hasOwn(HASHES, hash) ? String(HASHES[hash]) : hash.replace('_', '-')
    const key = pbkdf2Sync(passphrase, bytes.subarray(0, SALT_BYTES), iterations, info.keyLength, digest)
    const decipher = createDecipheriv(name, key, bytes.subarray(SALT_BYTES, dataAt)).setAutoPadding(false)
    const padded = Buffer.concat([decipher.update(bytes.subarray(dataAt)), decipher.final()])
    // Stream ciphers are padded too, with one byte.
    return ok(padded.subarray(0, -(padded.at(-1) ?? 0)))
  } catch (error) {
    return fail(errorMessage(error))
  }
}
