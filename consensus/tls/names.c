#include "consensus/tls/names.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* How a certificate matches a member's name: exactly in its common name, exactly in a DNS name, or as NAME.DOMAIN in
 * either. A lower value takes precedence (see names.h). */
enum match { MATCH_COMMON_NAME, MATCH_DNS_NAME, MATCH_WITH_DOMAIN, MATCH_NONE };

/* An iterator over the common names and DNS names of a certificate. */
struct name_cursor {
    const X509_NAME *subject;
    GENERAL_NAMES *alternatives;
    int next;
    const char *text; /* The current name, which is not NUL-terminated. */
    size_t len;
    bool is_common_name;
};

bool member_names_add(struct member_names *m, const char *name)
{
    for (unsigned i = 0; i < m->count; i++)
        if (strcmp(m->names[i], name) == 0)
            return false;
    if (m->count < MEMBER_NAMES_MAX)
        snprintf(m->names[m->count++], SERVER_ID_SIZE, "%s", name);
    return true;
}

/* Returns an iterator over the certificate's names. The caller must free its `alternatives` field. Pass the iterator by
 * value to go through the names more than once. */
static struct name_cursor open_cursor(const X509 *certificate)
{
    return (struct name_cursor){.subject = X509_get_subject_name(certificate),
                                .alternatives = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL)};
}

static const ASN1_STRING *find_name_at(const struct name_cursor *l, int index)
{
    if (l->is_common_name) {
        const X509_NAME_ENTRY *entry = X509_NAME_get_entry(l->subject, index);
        return OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) == NID_commonName ? X509_NAME_ENTRY_get_data(entry)
                                                                                : NULL;
    }
    const GENERAL_NAME *name = sk_GENERAL_NAME_value(l->alternatives, index - X509_NAME_entry_count(l->subject));
    return name->type == GEN_DNS ? name->d.dNSName : NULL;
}

static bool next_name(struct name_cursor *l)
{
    const int in_subject = X509_NAME_entry_count(l->subject);
    const int count = in_subject + (l->alternatives != NULL ? sk_GENERAL_NAME_num(l->alternatives) : 0);
    while (l->next < count) {
        l->is_common_name = l->next < in_subject;
        const ASN1_STRING *name = find_name_at(l, l->next++);
        if (name == NULL || ASN1_STRING_length(name) <= 0)
            continue;
        l->text = (const char *)ASN1_STRING_get0_data(name);
        l->len = (size_t)ASN1_STRING_length(name);
        /* A name with an embedded NUL is skipped, because string comparisons would stop at the NUL. */
        if (memchr(l->text, '\0', l->len) == NULL)
            return true;
    }
    return false;
}

/* ---- matching member names ---- */

/* Returns whether the iterator's current name has the form NAME.DOMAIN without a wildcard. The comparison ignores case,
 * as DNS does. */
static bool has_domain_suffix(const struct name_cursor *l, const char *name)
{
    const size_t len = strlen(name);
    return l->len > len + 1 && l->text[len] == '.' && strncasecmp(l->text, name, len) == 0 &&
           memchr(l->text, '*', l->len) == NULL;
}

static bool is_full_name_of(const struct name_cursor *l, const char *name, const struct member_names *members)
{
    if (!has_domain_suffix(l, name))
        return false;
    for (unsigned i = 0; i < members->count; i++)
        if (strlen(members->names[i]) > strlen(name) && has_domain_suffix(l, members->names[i]))
            return false;
    return true;
}

/* Returns the best match between the certificate's names and the server name `name`. NAME.DOMAIN matches here with any
 * domain, and check_domain restricts the domain later. The result therefore does not depend on the verifying server's
 * domain, so two servers cannot attribute one certificate to different members. */
static enum match find_match(struct name_cursor l, const char *name, const struct member_names *members)
{
    enum match best = MATCH_NONE;
    while (next_name(&l)) {
        enum match match = MATCH_NONE;
        if (l.len == strlen(name) && memcmp(l.text, name, l.len) == 0)
            match = l.is_common_name ? MATCH_COMMON_NAME : MATCH_DNS_NAME;
        else if (is_full_name_of(&l, name, members))
            match = MATCH_WITH_DOMAIN;
        best = match < best ? match : best;
    }
    return best;
}

/* ---- matching domains ---- */

static bool is_own_domain(struct name_cursor own, const char *own_name, const char *domain, size_t len)
{
    const size_t at = strlen(own_name);
    while (next_name(&own))
        if (has_domain_suffix(&own, own_name) && own.len - at == len && strncasecmp(own.text + at, domain, len) == 0)
            return true;
    return false;
}

static bool check_domain(const struct names_verifier *verifier, struct name_cursor l, const char *name,
                         const struct member_names *members, char reason[NAMES_REASON_SIZE])
{
    const struct name_cursor own = open_cursor(verifier->own);
    const size_t at = strlen(name);
    bool is_found = false;
    while (!is_found && next_name(&l)) {
        if (!is_full_name_of(&l, name, members))
            continue;
        is_found = is_own_domain(own, verifier->own_name, l.text + at, l.len - at);
        snprintf(reason, NAMES_REASON_SIZE, "for %.*s, which is in another domain than the certificate of %.40s",
                 l.len < 100 ? (int)l.len : 100, l.text, verifier->own_name);
    }
    GENERAL_NAMES_free(own.alternatives);
    return is_found;
}

/* ---- the combined check ---- */

static void explain_no_match(struct name_cursor l, const char *name, char reason[NAMES_REASON_SIZE])
{
    bool is_first = true;
    snprintf(reason, NAMES_REASON_SIZE, "not for %s: it lists", name);
    for (; next_name(&l); is_first = false) {
        const size_t at = strlen(reason);
        snprintf(reason + at, NAMES_REASON_SIZE - at, "%s %.*s", is_first ? "" : ",", (int)l.len, l.text);
    }
    if (is_first)
        snprintf(reason, NAMES_REASON_SIZE, "not for %s: it has no common name and no DNS name", name);
}

static bool check(const struct names_verifier *verifier, struct name_cursor l, const char *name,
                  char reason[NAMES_REASON_SIZE])
{
    struct member_names members = *verifier->members;
    (void)member_names_add(&members, verifier->own_name);
    (void)member_names_add(&members, name);
    const enum match match = find_match(l, name, &members);
    const char *other_name = NULL;
    enum match other_match = MATCH_NONE;
    for (unsigned i = 0; i < members.count; i++) {
        const enum match candidate =
            strcmp(members.names[i], name) != 0 ? find_match(l, members.names[i], &members) : MATCH_NONE;
        if (candidate < other_match) {
            other_match = candidate;
            other_name = members.names[i];
        }
    }
    if (other_name != NULL && other_match <= match) {
        if (other_match == match)
            snprintf(reason, NAMES_REASON_SIZE, "for both %.64s and %.64s: give each member its own", name, other_name);
        else
            snprintf(reason, NAMES_REASON_SIZE, "not for %.64s, but for %.64s: give each member its own", name,
                     other_name);
        return false;
    }
    if (match == MATCH_NONE)
        explain_no_match(l, name, reason);
    if (match == MATCH_WITH_DOMAIN)
        return check_domain(verifier, l, name, &members, reason);
    return match != MATCH_NONE;
}

bool names_check(const struct names_verifier *verifier, const X509 *certificate, const char *name,
                 char reason[NAMES_REASON_SIZE])
{
    const struct name_cursor l = open_cursor(certificate);
    const bool is_for = check(verifier, l, name, reason);
    GENERAL_NAMES_free(l.alternatives);
    return is_for;
}
