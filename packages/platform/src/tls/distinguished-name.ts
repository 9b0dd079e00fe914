/**
 * Formats the subject and issuer of a certificate exactly as RabbitMQ does, because imported usernames consist of that
 * text: `CN=client,O=example`. The names are read from the DER encoding (RFC 5280 §4.1), since Node exposes only
 * OpenSSL's names for attribute types, not their OIDs. Pure.
 */
import { type Element, elementsOf, MalformedBerError } from './ber.ts'

/** The attribute types that RabbitMQ writes by name. It writes every other type as its OID. */
const TYPE_NAMES: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.4': 'SN',
  '2.5.4.5': 'SERIALNUMBER',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '2.5.4.12': 'TITLE',
  '2.5.4.42': 'GIVENNAME',
  '2.5.4.43': 'INITIALS',
  '2.5.4.44': 'GENERATIONQUALIFIER',
  '2.5.4.65': 'PSEUDONYM',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
  '1.2.840.113549.1.9.1': 'EMAILADDRESS',
}
const TAG = { objectId: 0x06, utf8: 0x0c, universal: 0x1c, bmp: 0x1e, version: 0xa0 } as const
const CODE_POINT_MAX = 0x10ffff

interface Attribute {
  readonly type: string
  readonly value: string
}

/** Relative distinguished names in the order of the certificate; each has one or more attributes. */
export type Name = readonly (readonly Attribute[])[]

/** Returns undefined if `der` is not a well-formed certificate. */
export function certificateNames(der: Buffer): { readonly issuer: Name; readonly subject: Name } | undefined {
  try {
    const [certificate] = elementsOf(der)
    const fields = childrenOf(childrenOf(certificate)[0])
    const [, , issuer, , subject] = fields[0]?.tag === TAG.version ? fields.slice(1) : fields
    return { issuer: nameOf(issuer), subject: nameOf(subject) }
  } catch (error) {
    if (error instanceof MalformedBerError) return undefined
    throw error
  }
}

/** RFC 4514: the most specific part comes first. */
export function distinguishedName(name: Name): string {
  const format = ({ type, value }: Attribute): string => `${type}=${escapeValue(value)}`
  return name
    .map((attributes) => attributes.map(format).join('+'))
    .toReversed()
    .join(',')
}

/** Several common names are joined with commas, in the order of the certificate. */
export function commonName(name: Name): string | undefined {
  const values = name.flat().flatMap(({ type, value }) => (type === 'CN' ? [value] : []))
  return values.length === 0 ? undefined : values.join(',')
}

function escapeValue(value: string): string {
  const hexadecimal = (character: string): string =>
    Buffer.from(character).toString('hex').toUpperCase().replace(/../g, '\\$&')
  return value.replace(/["+,;<>\\]|^[ #]| $/g, '\\$&').replace(/[^\x20-\x7d]/gu, hexadecimal)
}

function nameOf(element: Element | undefined): Name {
  return childrenOf(element).map((part) =>
    childrenOf(part).map((attribute) => {
      const [type, value] = childrenOf(attribute)
      if (type?.tag !== TAG.objectId || value === undefined) throw new MalformedBerError()
      const id = objectId(type.content)
      return { type: TYPE_NAMES[id] ?? id, value: stringOf(value) }
    }),
  )
}

/** X.690 §8.19: numbers in base 128, of which the first encodes two arcs. */
function objectId(content: Buffer): string {
  const arcs: bigint[] = []
  let arc = 0n
  for (const byte of content) {
    arc = arc * 128n + BigInt(byte & 0x7f)
    if (byte >= 0x80) continue
    arcs.push(arc)
    arc = 0n
  }
  const [first, ...rest] = arcs
  if (first === undefined) throw new MalformedBerError()
  const root = first < 80n ? first / 40n : 2n
  return [root, first - 40n * root, ...rest].join('.')
}

function stringOf({ tag, content }: Element): string {
  if (tag === TAG.utf8) return content.toString('utf8')
  const width = tag === TAG.universal ? 4 : tag === TAG.bmp ? 2 : 1
  if (content.length % width !== 0) throw new MalformedBerError()
  let text = ''
  for (let at = 0; at < content.length; at += width) {
    const codePoint = content.readUIntBE(at, width)
    if (codePoint > CODE_POINT_MAX) throw new MalformedBerError()
    text += String.fromCodePoint(codePoint)
  }
  return text
}

function childrenOf(element: Element | undefined): readonly Element[] {
  if (element === undefined) throw new MalformedBerError()
  return elementsOf(element.content)
}
