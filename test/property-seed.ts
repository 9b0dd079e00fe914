// Tests of properties try the same cases in each run, as the simulator does: a run that fails does so again, and one that passes does too.
// PROPERTY_SEED=random tries others; a failure prints its seed, which PROPERTY_SEED takes as well.
import * as fc from 'fast-check'

const wanted = process.env['PROPERTY_SEED'] ?? '1'
if (wanted !== 'random') {
  const seed = Number(wanted)
  if (!Number.isSafeInteger(seed)) throw new Error(`PROPERTY_SEED is a whole number or "random", not "${wanted}"`)
  fc.configureGlobal({ seed })
}
