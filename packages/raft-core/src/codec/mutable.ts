/** Lets the creator of an object set its optional members, which is faster than spreading it. */
export type Mutable<Value> = { -readonly [Key in keyof Value]: Value[Key] }
