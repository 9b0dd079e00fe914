/** Reads certificates and keys from PEM files, which may have CRLF line endings, a byte order mark, or several blocks. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g
const KEY = /-----BEGIN ((?:[A-Z]+ )?PRIVATE KEY)-----[\s\S]*?-----END \1-----/
const END_LINE = /-----END [^\n-]+-----/
const INDENTED = /^[ \t]+-----END /m
const INDENTED_TEXT = 'the PEM block is indented, as when copied from YAML. Remove the spaces at the start of its lines'
const DER_SEQUENCE = 0x30
/** A PKCS#12 file begins with the integer 3 (RFC 7292 §4). Certificates and keys do not. */
const PKCS12_VERSION = Buffer.from([0x02, 0x01, 0x03])

/** Returns at least one certificate, unless `allowsEmptyFile` is set. `what` describes the expected content, for error messages. */
export function readCertificates(
  file: string,
  what: string,
  { allowsEmptyFile = false } = {},
): Result<readonly X509Certificate[], string> {
  const content = read(file, what)
  if (!content.ok) return content
  if (allowsEmptyFile && content.value.trim() === '') return ok([])
  const blocks = content.value.match(CERTIFICATE) ?? []
  if (blocks.length === 0) {
    const isKey = content.value.includes('PRIVATE KEY-----')
    const found = isKey ? 'found a private key but no certificate' : 'found no "-----BEGIN CERTIFICATE-----"'
    return fail(`${file}: ${found}. Expected ${what} in PEM format`)
  }
  try {
    return ok(blocks.map((block) => new X509Certificate(block)))
  } catch (error) {
    if (INDENTED.test(content.value)) return fail(`${file}: ${INDENTED_TEXT}`)
    return fail(`${file}: a certificate is damaged: ${errorMessage(error)}. Expected ${what} in PEM format`)
  }
}

/** PKCS#1, PKCS#8 or SEC1; `password` decrypts an encrypted one. */
export function readPrivateKey(file: string, password: string | undefined): Result<KeyObject, string> {
  const what = 'the private key of the certificate'
  const content = read(file, what)
  if (!content.ok) return content
  // Certificates or curve parameters may precede the key.
  const [key] = KEY.exec(content.value) ?? []
  if (key === undefined) return fail(`${file}: found no private key. Expected ${what} in PEM format`)
  const isEncrypted = /-----BEGIN ENCRYPTED PRIVATE KEY-----|^Proc-Type: 4,ENCRYPTED/m.test(key)
  if (isEncrypted && password === undefined) {
    return fail(`${file}: the key is encrypted. Configure its password, or use an unencrypted key`)
  }
  try {
    return ok(createPrivateKey({ key, ...(isEncrypted && { passphrase: password ?? '' }) }))
  } catch {
    if (INDENTED.test(key)) return fail(`${file}: ${INDENTED_TEXT}`)
    // OpenSSL reports a wrong password as a padding or decoder error, which would mislead.
    const wrong = isEncrypted ? 'the password of the key is wrong' : 'the key is damaged'
    return fail(`${file}: ${wrong}. Expected ${what} in PEM format${isEncrypted ? ', and its password' : ''}`)
  }
}

function read(file: string, what: string): Result<string, string> {
  let bytes: Buffer
  try {
    bytes = readFileSync(file)
  } catch (error) {
    return fail(`${file}: cannot be read: ${errorMessage(error)}. Expected a file with ${what} in PEM format`)
  }
  const text = decodePem(bytes)
  if (!text.ok) return fail(`${file}: ${text.error}`)
  const format = text.value.includes('-----BEGIN ') ? undefined : binaryFormat(bytes)
  return format === undefined ? text : fail(`${file}: ${format}`)
}

/** Returns text that OpenSSL can parse. Fails if the last block has no end, because it would be skipped unnoticed. */
export function decodePem(bytes: Buffer): Result<string, string> {
  // PowerShell writes UTF-16 when output is redirected to a file.
  const text = bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').replace(/\r\n?/g, '\n')
  const lastBlock = text.lastIndexOf('-----BEGIN ')
  const isComplete = lastBlock < 0 || END_LINE.test(text.slice(lastBlock))
  return isComplete ? ok(text) : fail('the file is truncated: its last PEM block has no -----END line')
}

/** Recognises the binary formats that are often mistaken for PEM, and says how to convert them. */
function binaryFormat(bytes: Buffer): string | undefined {
  const [tag, length = 0] = bytes
  if (tag !== DER_SEQUENCE || !bytes.some((byte) => byte < 0x09)) return undefined
  const content = bytes.subarray(2 + Math.max(0, length - 0x80))
  return content.subarray(0, PKCS12_VERSION.length).equals(PKCS12_VERSION)
    ? 'the file is in PKCS#12 format (.p12, .pfx), not PEM. Convert it with: openssl pkcs12 -in FILE -noenc -out FILE.pem'
    : 'the file is in DER format, not PEM. Convert it with: openssl x509 -inform DER -in FILE (for a key: openssl pkey)'
}
