// The result of checking the operations that the clients of one workload have recorded.

export type AnomalyKind =
  | 'lost'
  | 'unexpected'
  | 'duplicate'
  | 'misordered'
  | 'unflagged redelivery'
  | 'inconsistent read'
  | 'session lost'
  | 'partial commit'
  | 'visible rollback'

export interface Anomaly {
  readonly kind: AnomalyKind
  /** Identifies the anomaly: every check of a history describes the same anomaly with the same text. */
  readonly text: string
  /** The anomaly is no violation if both sides of a partition have served and were merged. */
  readonly isAllowedByMerge: boolean
}

export interface History {
  /** The number of confirmed publishes, or of successful commits. */
  readonly confirmed: number
  /** Checks the whole history. A message that is still in transit counts as lost. */
  anomalies(): Anomaly[]
}

/** An anomaly that no partition handling mode allows. */
export function always(kind: AnomalyKind, text: string): Anomaly {
  return { kind, text, isAllowedByMerge: false }
}

export function unlessMerged(kind: AnomalyKind, text: string): Anomaly {
  return { kind, text, isAllowedByMerge: true }
}

/** Whether further deliveries can resolve the anomaly. */
export function isPending({ kind }: Anomaly): boolean {
  return kind === 'lost' || kind === 'partial commit'
}
