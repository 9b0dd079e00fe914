/** Restrictions on logins and on the HTTP API that do not belong to one authentication backend. */
import { single } from '../setting.ts'
import { wholeNumber } from '../setting-type.ts'

export function accessSettings() {
  return {
    initialFrameMax: single({
      key: 'initial_frame_max',
      type: wholeNumber(4_096, 1_048_576, 32_768),
      default: 8_192,
      unit: 'bytes',
      text: 'The largest frame that a client may send before it has logged in. Raise it for large OAuth 2 tokens.',
    }),
  }
}
