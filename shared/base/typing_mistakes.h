/* Recognizes the traces that typing, pasting and templates leave in a value, for op-conductor and conductorctl. Nothing
 * here changes a value: earlier releases took such values literally, and expanding ~/raft now would give a node an
 * empty storage directory. The functions are pure. */
#ifndef OC_SHARED_BASE_TYPING_MISTAKES_H
#define OC_SHARED_BASE_TYPING_MISTAKES_H

enum typed_kind {
    TYPED_TEXT,     /* Free text, such as an argument of another program, in which blanks and quotes can be meant. */
    TYPED_WORD,     /* A name, a keyword or a duration. */
    TYPED_NUMBER,   /* An integer in Go's syntax. */
    TYPED_PATH,     /* The path of a file, a directory or a socket. */
    TYPED_HOST,     /* A host name or an IP address. */
    TYPED_ADDRESS,  /* HOST:PORT. */
    TYPED_ENDPOINT, /* A URL, or the path of a socket. */
};

/* Returns what is probably wrong with `text`, or NULL. The result is a string literal that continues a sentence whose
 * subject is the value, such as "ends with a comma or a semicolon: remove it". It is safe to show for a secret. */
const char *typing_find_mistake(enum typed_kind kind, const char *text);

#endif
