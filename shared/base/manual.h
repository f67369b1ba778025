/* The paths and commands to which messages refer an operator. */
#ifndef OC_SHARED_BASE_MANUAL_H
#define OC_SHARED_BASE_MANUAL_H

/* Where the packages, the archive and the image have the pages of docs/. A message names a page as MANUAL_DIR "PAGE",
 * so that its reader can open the file. */
#define MANUAL_DIR "/usr/share/doc/op-conductor/"

/* deploy gives no host the key of the CA, so the commands of conductorctl that issue certificates fail there. */
#define DEPLOY_RENEWAL_TEXT "./deploy cluster.ini --renew-certificates"
#define NEW_CERTIFICATE_TEXT "run " DEPLOY_RENEWAL_TEXT " or, without deploy, conductorctl invite where the CA's key is"

#endif
