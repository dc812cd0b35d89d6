/** Client data outside the form of the standard. `$C` is the challenge, `$O` the origin, `$E` that with `\/` for `/`. */
import type { Deviation } from '../../../cluster/soft-authenticator.js'

const sorted = '"challenge":"$C","origin":"$O","type":"webauthn.get"'

export const android =
  '{"type":"webauthn.get","challenge":"$C","origin":"$E","androidPackageName":"com.android.chrome"}'

/** Valid from feature level 14. */
export const otherClientData = {
  'as Chrome on Android writes it': android,
  'as Firefox on Android writes it':
    '{"type":"webauthn.get","challenge":"$C","origin":"$O","androidPackageName":"org.mozilla.firefox"}',
  'as older Firefox writes it':
    '{"challenge":"$C","clientExtensions":{},"hashAlgorithm":"SHA-256","origin":"$O","type":"webauthn.get"}',
  'as KeePassXC writes it':
    '{"challenge":"$C","crossOrigin":false,"origin":"$O","type":"webauthn.get"}',
  'with white space':
    ' {\r\n\t"type" : "webauthn.get" , "challenge": "$C", "origin": "$O", "a": { "b": null }\n}\n',
  'with other names in an inner object': `{"a":{"origin":"https:\\/\\/example.org","crossOrigin":true},${sorted}}`,
  'with punctuation in a string': `{"":":","a":"},{",${sorted}}`,
}

/** Valid at no level. */
export const refusedClientData = {
  'with another origin first': `{"origin":"https://example.org",${sorted}}`,
  'with another origin last': `{${sorted},"origin":"https://example.org"}`,
  'with the same challenge twice': `{${sorted},"challenge":"$C"}`,
  'with crossOrigin twice': `{"crossOrigin":true,${sorted},"crossOrigin":false}`,
  'with a name twice in an inner object': `{"a":{"b":true,"b":true},${sorted}}`,
  'with an escape in a name': `{${sorted},"\\u006frigin":"https://example.org"}`,
  'with an escaped slash in a name': `{${sorted},"\\/":true}`,
  'with an escape in the type': '{"challenge":"$C","origin":"$O","type":"webauthn\\u002eget"}',
  'with an escaped quote': `{"a":"\\",${sorted}}`,
  'with an escaped backslash': `{"a":"\\\\/",${sorted}}`,
  'with the members in an inner object': `{"a":{${sorted}}}`,
  'with an object in an inner object': `{"a":{"b":{}},${sorted}}`,
  'with an array': `{"a":[],${sorted}}`,
  'with a name in upper case': '{"challenge":"$C","Origin":"$O","type":"webauthn.get"}',
  'with crossOrigin true, sorted': `{"crossOrigin":true,${sorted}}`,
  'with crossOrigin as a string': `{"crossOrigin":"false",${sorted}}`,
  'with crossOrigin null': `{"crossOrigin":null,${sorted}}`,
  'with a topOrigin': `{"topOrigin":null,${sorted}}`,
  'with a longer challenge, sorted': `{${sorted.replace('$C', () => '$C=')}}`,
  'on another origin, sorted': `{${sorted.replace('$O', () => '$O.example.org')}}`,
  'of a registration, sorted': `{${sorted.replace('get', 'create')}}`,
  'with a second object': `{${sorted}}{}`,
  'with a comma at the end': `{${sorted},}`,
  'with an unfinished string': `{${sorted},"a":"`,
  'with a byte order mark': `\ufeff{${sorted}}`,
  'with a letter outside ASCII': `{"a":"é",${sorted}}`,
  'with a line break in a string': `{"a":"\n",${sorted}}`,
}

export function writtenAs(form: string): Deviation {
  return {
    clientData(usual) {
      const { challenge, origin } = JSON.parse(usual) as { challenge: string; origin: string }
      return form
        .replaceAll('$C', challenge)
        .replaceAll('$O', origin)
        .replaceAll('$E', origin.replaceAll('/', '\\/'))
    },
  }
}
