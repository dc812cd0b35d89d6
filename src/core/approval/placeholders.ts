/** The value at `/shop/upstreams` has `{"~sealed": "bank/password"}` where its part of that name belongs (part-path.ts). */
import { isObject } from '../../base/unknown-json.js'
import type { Json } from '../signing/json.js'
import { partsName } from './part-path.js'

export const isPlaceholder = (value: Json): value is { readonly [partsName]: string } =>
  isObject(value) && typeof value[partsName] === 'string' && Object.keys(value).length === 1
