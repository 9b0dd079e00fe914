/** The descriptors of AMQP 1.0 and its filters. A peer may send either the code or the symbol. */

export const HEADER = 0x70
export const DELIVERY_ANNOTATIONS = 0x71
export const MESSAGE_ANNOTATIONS = 0x72
export const PROPERTIES = 0x73
export const APPLICATION_PROPERTIES = 0x74
export const DATA = 0x75
export const AMQP_SEQUENCE = 0x76
export const AMQP_VALUE = 0x77
export const FOOTER = 0x78

export const UNKNOWN_DESCRIPTOR = -1

/** Runs of consecutive codes, by the first code. The symbol is `amqp:` followed by the name. */
const NAMES: readonly (readonly [first: number, names: string])[] = [
  [0x10, 'open:list begin:list attach:list flow:list transfer:list disposition:list detach:list end:list close:list'],
  [0x1d, 'error:list'],
  [0x23, 'received:list accepted:list rejected:list released:list modified:list source:list target:list'],
  [0x2b, 'delete-on-close:list delete-on-no-links:list delete-on-no-messages:list'],
  [0x2e, 'delete-on-no-links-or-messages:list'],
  [0x30, 'coordinator:list declare:list discharge:list declared:list transactional-state:list'],
  [0x40, 'sasl-mechanisms:list sasl-init:list sasl-challenge:list sasl-response:list sasl-outcome:list'],
  [HEADER, 'header:list delivery-annotations:map message-annotations:map properties:list application-properties:map'],
  [DATA, 'data:binary amqp-sequence:list amqp-value:* footer:map'],
  [0x120, 'sql-filter'],
  [0x173, 'properties-filter application-properties-filter'],
]
const CODES: ReadonlyMap<string, number> = new Map(
  NAMES.flatMap(([first, names]) => names.split(' ').map((name, index) => [`amqp:${name}`, first + index] as const)),
)

export function descriptorCode(symbol: string): number {
  return CODES.get(symbol) ?? UNKNOWN_DESCRIPTOR
}
