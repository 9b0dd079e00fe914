/** The reasons why input cannot be decoded. Decoders return these and never throw for bad input. */

export type DecodeError =
  /** The field needs more bytes than there are. */
  | { readonly kind: 'truncated' }
  /** A value extends beyond the end of its table. A table that extends beyond its frame is `truncated`. */
  | { readonly kind: 'cutValue' }
  /** Bytes remain after the last field. */
  | { readonly kind: 'trailingBytes'; readonly bytes: number }
  /** A short string is not valid UTF-8, and is a name or would exceed 255 bytes after replacement. */
  | { readonly kind: 'invalidText' }
  /** No AMQP 0-9-1 method has these numbers. */
  | { readonly kind: 'unknownMethod'; readonly classId: number; readonly methodId: number }
  /** `tag` is the field's type byte. */
  | { readonly kind: 'unknownFieldType'; readonly tag: number }
  /** Tables and arrays are nested beyond `depthMax`. */
  | { readonly kind: 'tooDeep'; readonly depthMax: number }
  /** The content header's class is not basic. */
  | { readonly kind: 'wrongClass'; readonly classId: number }
