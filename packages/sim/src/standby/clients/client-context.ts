/** What the clients of a standby run share. */
import type { World } from '../../world/world.ts'
import type { AnswerCheck } from '../checks/answer-check.ts'
import type { DeliveryCheck } from '../checks/delivery-check.ts'
import type { OffsetCheck } from '../checks/offset-check.ts'
import type { WorkLedger } from '../checks/work-ledger.ts'
import type { SiteHistory } from '../scenario/site-history.ts'
import type { WorkQueue } from '../scenario/work-plan.ts'

export interface ClientContext {
  readonly world: World
  readonly history: SiteHistory
  readonly ledger: WorkLedger
  readonly deliveries: DeliveryCheck
  readonly answers: AnswerCheck
  readonly offsets: ReadonlyMap<WorkQueue, OffsetCheck>
  /** `backlog`: only roots are published. `audit`: no roots are published, workers hurry, and the sinks are consumed. */
  activity: 'none' | 'backlog' | 'work' | 'audit'
  /** Work costs most of a seed's time, so the rate of roots is `low` while the run only waits for something. */
  rate: 'low' | 'full' | 'burst'
}
