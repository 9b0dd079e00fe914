// The table of behaviour: every group of cases.
import { CHANNELS } from './cases/channels.ts'
import { CONNECTIONS } from './cases/connection/connections.ts'
import { CONTROL } from './cases/connection/control.ts'
import { FRAMING } from './cases/connection/framing.ts'
import { NEGOTIATION } from './cases/connection/negotiation.ts'
import { CONSUMING } from './cases/consuming.ts'
import { DIRECT_REPLIES } from './cases/direct-replies.ts'
import { DEAD_LETTERS } from './cases/endings/dead-letters.ts'
import { EXPIRING } from './cases/endings/expiring.ts'
import { LIMITS } from './cases/endings/limits.ts'
import { QUEUE_EXPIRY } from './cases/endings/queue-expiry.ts'
import { EXCHANGES } from './cases/exchanges.ts'
import { ORDER_OF_EFFECTS } from './cases/order-of-effects.ts'
import { PERMISSIONS } from './cases/permissions.ts'
import { PUBLISHING } from './cases/publishing.ts'
import { QUEUE_ARGUMENTS } from './cases/queue-arguments.ts'
import { QUEUES } from './cases/queues.ts'
import { ROUTING } from './cases/routing.ts'
import { SETTLING } from './cases/settling.ts'
import { EXCHANGE_TYPES } from './cases/types/exchange-types.ts'
import { QUORUM_ARGUMENTS } from './cases/types/quorum-arguments.ts'
import { QUORUM_QUEUES } from './cases/types/quorum-queues.ts'
import { STREAMS } from './cases/types/streams.ts'
import type { CaseGroup } from './script.ts'

export const GROUPS: readonly CaseGroup[] = [
  { name: 'negotiation', isConcurrent: true, cases: NEGOTIATION },
  { name: 'connections', isConcurrent: true, cases: CONNECTIONS },
  { name: 'framing', isConcurrent: false, cases: FRAMING },
  { name: 'channels', isConcurrent: false, cases: CHANNELS },
  { name: 'exchanges', isConcurrent: false, cases: EXCHANGES },
  { name: 'queues', isConcurrent: false, cases: QUEUES },
  { name: 'queue-arguments', isConcurrent: false, cases: QUEUE_ARGUMENTS },
  { name: 'permissions', isConcurrent: false, cases: PERMISSIONS },
  { name: 'publishing', isConcurrent: false, cases: PUBLISHING },
  { name: 'consuming', isConcurrent: false, cases: CONSUMING },
  { name: 'order-of-effects', isConcurrent: false, cases: ORDER_OF_EFFECTS },
  { name: 'settling', isConcurrent: false, cases: SETTLING },
  { name: 'direct-replies', isConcurrent: false, cases: DIRECT_REPLIES },
  { name: 'limits', isConcurrent: false, cases: LIMITS },
  { name: 'expiring', isConcurrent: false, cases: EXPIRING },
  { name: 'queue-expiry', isConcurrent: true, needsVirtualTime: true, cases: QUEUE_EXPIRY },
  { name: 'dead-letters', isConcurrent: false, cases: DEAD_LETTERS },
  { name: 'routing', isConcurrent: false, cases: ROUTING },
  { name: 'exchange-types', isConcurrent: false, cases: EXCHANGE_TYPES },
  { name: 'quorum-arguments', isConcurrent: false, cases: QUORUM_ARGUMENTS },
  { name: 'quorum-queues', isConcurrent: false, cases: QUORUM_QUEUES },
  { name: 'streams', isConcurrent: false, isOnlyFor4: true, cases: STREAMS },
  { name: 'control', isConcurrent: false, cases: CONTROL },
]
