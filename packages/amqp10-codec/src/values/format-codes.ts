/** The format codes of AMQP 1.0 §1.6. The high four bits of a code give the width of its value or size field. */

export const DESCRIBED = 0x00
export const NULL = 0x40
export const TRUE = 0x41
export const FALSE = 0x42
export const UINT0 = 0x43
export const ULONG0 = 0x44
export const LIST0 = 0x45
export const UBYTE = 0x50
export const BYTE = 0x51
export const SMALL_UINT = 0x52
export const SMALL_ULONG = 0x53
export const SMALL_INT = 0x54
export const SMALL_LONG = 0x55
export const BOOLEAN = 0x56
export const USHORT = 0x60
export const SHORT = 0x61
export const UINT = 0x70
export const INT = 0x71
export const FLOAT = 0x72
export const CHAR = 0x73
export const DECIMAL32 = 0x74
export const ULONG = 0x80
export const LONG = 0x81
export const DOUBLE = 0x82
export const TIMESTAMP = 0x83
export const DECIMAL64 = 0x84
export const DECIMAL128 = 0x94
export const UUID = 0x98
export const BINARY8 = 0xa0
export const STRING8 = 0xa1
export const SYMBOL8 = 0xa3
export const BINARY32 = 0xb0
export const STRING32 = 0xb1
export const SYMBOL32 = 0xb3
export const LIST8 = 0xc0
export const MAP8 = 0xc1
export const LIST32 = 0xd0
export const MAP32 = 0xd1
export const ARRAY8 = 0xe0
export const ARRAY32 = 0xf0

/** Set in the code of a variable-width value if its size field has four bytes instead of one. */
export const WIDE = 0x10

/** By format code: the bytes of a fixed-width value or of the size field, or -1 if the code is not defined. */
export const WIDTHS: Int8Array = new Int8Array(256).fill(-1)
for (const [width, codes] of [
  [0, [NULL, TRUE, FALSE, UINT0, ULONG0, LIST0]],
  [1, [UBYTE, BYTE, SMALL_UINT, SMALL_ULONG, SMALL_INT, SMALL_LONG, BOOLEAN]],
  [2, [USHORT, SHORT]],
  [4, [UINT, INT, FLOAT, CHAR, DECIMAL32]],
  [8, [ULONG, LONG, DOUBLE, TIMESTAMP, DECIMAL64]],
  [16, [DECIMAL128, UUID]],
  [1, [BINARY8, STRING8, SYMBOL8, LIST8, MAP8, ARRAY8]],
  [4, [BINARY32, STRING32, SYMBOL32, LIST32, MAP32, ARRAY32]],
] as const) {
  for (const code of codes) WIDTHS[code] = width
}

export function isText(code: number | undefined): boolean {
  return code === STRING8 || code === SYMBOL8 || code === STRING32 || code === SYMBOL32
}

export function isBinary(code: number | undefined): boolean {
  return code === BINARY8 || code === BINARY32
}
