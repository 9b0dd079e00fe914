import { fail, ok } from '@warren/kernel'
import type { SettingType } from './setting-type.ts'

/** Warren's own version, and the RabbitMQ version that it reports unless the configuration says otherwise. */
export const VERSION = '0.9.0-dev'
export const RABBITMQ_VERSION = '3.13.7'

/**
 * The library that matches patterns. All members of a cluster need the same version, so package.json pins it exactly.
 * It is repeated here because an installed bundle has no package folders to read it from.
 */
export const PATTERN_LIBRARY = 're2js 2.14.0'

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
