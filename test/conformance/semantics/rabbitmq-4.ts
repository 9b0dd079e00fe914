// Where RabbitMQ 4.2 differs from 3.10, Warren follows one of the two. This file says which, by `group: name` of a case.
// packages/docs/compatibility.md lists the same differences.

/** Warren answers as 4.2 does, so these cases are not compared with 3.10. */
const FOLLOWS_4: readonly RegExp[] = [
  /^negotiation: header of (1\.0|TLS)/,
  /^direct-replies: a (mandatory reply comes|reply after the cancel|reply in a transaction)/,
  /^permissions: publish with a copy to a topic/,
  /^quorum-queues: a consumer that is to be cancelled on a failover/,
  /^exchanges: declare of (an unknown type|an empty type|a type in upper case)/,
  /^permissions: declare of an unknown type/,
  /^exchange-types: x-jms-topic/,
  /^publishing: delivery mode (0|3|255)$/,
]

/** Warren answers as 3.10 does, so these cases are not compared with 4.2. */
const DIFFERENCES: readonly (readonly [reason: string, cases: RegExp])[] = [
  ['4.2 offers AMQP 1.0 to an unknown protocol', /^negotiation: header (of (0-10|another)|in lower case)/],
  [
    '4.2 refuses a frame_max below 8192',
    /^negotiation: tune-ok with the lowest limits|^framing: a body (that fills|eight|nine)|^publishing: (.*frame_max 4096|a return of a large body by small|a body from (large|small) frames|headers longer than the frames)/,
  ],
  [
    '4.2 also offers the ANONYMOUS mechanism',
    /^negotiation: (header AMQP|header octet by octet|everything in one write)/,
  ],
  ['the order of publishes on different channels is not defined', /^framing: contents of two channels in turns/],
  ['4.2 closes the connection with 506', /^channels: a mandatory message whose queue has gone by the commit/],
  [
    'only the error text differs',
    /^framing: octets that are no UTF-8: an exchange to publish to|^queue-arguments: (two foreign arguments$|redeclare: (the type quorum|an unknown type|a type that is a number))|^quorum-arguments: redeclare: the type missing|^publishing: user_id and expiration both wrong|^control: a user has no more channels/,
  ],
  [
    '4.2 rewrites properties: it normalises an expiration and drops a repeated header',
    /^publishing: (expiration '\+60000'|a header twice)/,
  ],
  ['4.2 does not check the type of x-cancel-on-ha-failover', /^consuming: x-cancel-on-ha-failover (1|"true")/],
  [
    '4.2 ignores the x-death and x-first-death headers of a publish',
    /^dead-letters: (deaths that are|a death in another queue|the same death)/,
  ],
  [
    '4.2 keeps the CC header when a dead-letter routing key is set',
    /^dead-letters: a key of its own takes the place of all of them/,
  ],
  [
    '4.2 matches headers by type and value, and by the last of repeated headers',
    /^routing: headers (numbers by value|twice)/,
  ],
]

export function follows4(group: string, name: string): boolean {
  return FOLLOWS_4.some((cases) => cases.test(`${group}: ${name}`))
}

/** The reason, if the case is meant to differ from 4.2. */
export function differenceFrom4(group: string, name: string): string | undefined {
  return DIFFERENCES.find(([, cases]) => cases.test(`${group}: ${name}`))?.[0]
}

/**
 * Removes four differences that run through many cases. 4.2 sorts headers, names the permission in ACCESS_REFUSED,
 * calls some unknown exchange types invalid, and omits `x-delivery-count: 0` from basic.get.
 * The comparison with 3.10 checks Warren's form of each.
 */
export function comparable(line: string): string {
  const plain = line
    .replace(/ACCESS_REFUSED - (?:configure|write|read) access/, 'ACCESS_REFUSED - access')
    .replace(/headers=\{x-delivery-count: long 0\} ?/, '')
    .replace('invalid exchange type', 'unknown exchange type')
    .replace(' properties=()', '')
  return withSortedTables(plain)
}

function withSortedTables(line: string): string {
  const open: { readonly bracket: string; readonly items: string[] }[] = []
  let text = ''
  for (const token of line.match(/"(?:[^"\\]|\\.)*"|, |./gs) ?? []) {
    const inner = open.at(-1)
    if (token === '{' || token === '[') {
      open.push({ bracket: token, items: [text] })
      text = ''
    } else if (inner !== undefined && token === ', ') {
      inner.items.push(text)
      text = ''
    } else if (inner !== undefined && (token === '}' || token === ']')) {
      const [before, ...items] = [...inner.items, text]
      text = `${before}${inner.bracket}${(token === '}' ? items.sort() : items).join(', ')}${token}`
      open.pop()
    } else text += token
  }
  return open.length === 0 ? text : line
}
