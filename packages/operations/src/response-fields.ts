// The fields that many responses of the HTTP API share.

/** The change per second. The other fields are present if the query asks for samples. */
export type Rate = Fields<'avg' | 'avg_rate', number> & {
  /** Null if the rate is not known yet and the query has `unknown_rates=null`. */
  readonly rate?: number | null
  readonly samples?: readonly { readonly sample: number; readonly timestamp: number }[]
}

/** Counters such as `publish`, `deliver_get` and `ack`. The rate of a counter `X` is in `X_details`. */
export type Counted = Readonly<Record<string, number | Rate>>

/** Optional fields of one type. */
export type Fields<Name extends string, Value> = { readonly [Field in Name]?: Value }

/** Optional numbers, each with its rate of change. */
export type Rated<Name extends string> = Fields<Name, number> & Fields<`${Name}_details`, Rate>

/** Identifies a queue, an exchange or another object in a vhost. */
export type ObjectName = {
  readonly name: string
  readonly vhost: string
}
