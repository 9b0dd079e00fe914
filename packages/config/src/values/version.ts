import { fail, ok } from '@warren/kernel'
import type { SettingType } from './setting-type.ts'

/** Warren's own version, and the RabbitMQ release that it gives itself out as unless the configuration says otherwise. */
export const VERSION = '0.1.0'
export const RABBITMQ_VERSION = '3.13.7'

/**
 * What says which names a pattern matches. Members of a cluster need the same one, so its version is exact wherever it is asked for, and
 * written here: what is installed elsewhere has no folder of packages to look into.
 */
export const PATTERN_LIBRARY = 're2js 2.10.0'

const NUMBERS = /^\d{1,3}\.\d{1,3}\.\d{1,3}$/ // Clients compare them as three numbers.

/** A RabbitMQ version; undefined for `none`. */
export const RELEASE: SettingType<string | undefined> = {
  right: 'a version of three numbers, or none',
  example: '3.13.7',
  parse(text) {
    if (text === 'none') return ok(undefined)
    return NUMBERS.test(text) ? ok(text) : fail('not a version')
  },
}
