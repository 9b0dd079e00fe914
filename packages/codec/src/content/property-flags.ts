/** The property flags of class basic, from bit 15 downward (AMQP 0-9-1 §4.2.6.1). */

export const FLAG_CONTENT_TYPE = 0x8000
export const FLAG_CONTENT_ENCODING = 0x4000
export const FLAG_HEADERS = 0x2000
export const FLAG_DELIVERY_MODE = 0x1000
export const FLAG_PRIORITY = 0x0800
export const FLAG_CORRELATION_ID = 0x0400
export const FLAG_REPLY_TO = 0x0200
export const FLAG_EXPIRATION = 0x0100
export const FLAG_MESSAGE_ID = 0x0080
export const FLAG_TIMESTAMP = 0x0040
export const FLAG_TYPE = 0x0020
export const FLAG_USER_ID = 0x0010
export const FLAG_APP_ID = 0x0008
export const FLAG_CLUSTER_ID = 0x0004
/** Another word of flags follows. */
export const FLAG_MORE = 0x0001
