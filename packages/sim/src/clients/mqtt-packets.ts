/** The fixed header of an MQTT packet: one byte, and the length of the body in groups of seven bits. */

export function framePacket(first: number, body: Buffer): Buffer {
  const header = [first]
  let length = body.length
  for (; length >= 128; length >>= 7) header.push(128 | (length & 127))
  return Buffer.concat([Uint8Array.of(...header, length), body])
}

interface Packet {
  readonly first: number
  readonly body: Buffer
  readonly end: number
}

/** Returns undefined until `bytes` begins with a complete packet. */
export function firstPacket(bytes: Buffer): Packet | undefined {
  let length = 0
  for (let at = 1; at < bytes.length; at += 1) {
    const byte = bytes.readUInt8(at)
    length += (byte & 127) << (7 * (at - 1))
    if (byte >= 128) continue

    const end = at + 1 + length
    return end > bytes.length ? undefined : { first: bytes.readUInt8(0), body: bytes.subarray(at + 1, end), end }
  }
  return undefined
}
