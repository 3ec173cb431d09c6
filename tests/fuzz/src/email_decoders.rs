//! The parser of incoming mail, with everything that reads its results.

use crate::fuzz_target::{FuzzTarget, new_fuzz_target};

const REPLY: &str = "Authentication-Results: mx; spf=pass (\"a\") smtp.mailfrom=a; dmarc=pass\r
From: =?iso-8859-1?q?L=F6w?= <ada@customer.example>\r
To: Shop: support+a@shop.example;\r
Subject: =?utf-8?b?UmU6IEdyw7bDn2U=?=\r
Message-ID: <2@customer.example>\r
References: <0@shop.example> <1@shop.example>\r
Content-Language: de\r
Content-Type: multipart/mixed; boundary=a\r
\r
--a\r
Content-Type: multipart/alternative; boundary=b\r
\r
--b\r
Content-Type: text/plain; charset=gb18030\r
Content-Transfer-Encoding: quoted-printable\r
\r
Gr=F6=\r
e\r
--=20\r
Ada\r
\r
On 5 Jan, Shop <\r
s@shop.example> wrote:\r
> ##- Above -## /portal/#fd0link0abc\r
--b--\r
--a\r
Content-Disposition: attachment; filename*0*=utf-8''a%C3; filename*1*=%A4.pdf\r
Content-Type: application/pdf\r
Content-Transfer-Encoding: base64\r
\r
JVBERi0x\r
--a--\r
";

const HTML: &str = "From: ada@customer.example
Content-Type: text/html; charset=utf-8

<style>p{}</style><!-- ä --><p>Größe &amp; &#x4f60;<br><a href='https://a.example/?a&amp;b'>ä</a>
<hr>Von: Shop<br>Betreff： Hi<blockquote><li>Hi</blockquote>";

const BOUNCE: &str = "From: MAILER-DAEMON@mx.example
Received: from a (b [192.0.2.1]) by mx.example with ESMTP; Mon, 5 Jan 2026 10:00:00 +0000
Content-Type: multipart/report; report-type=delivery-status; boundary=a

--a
Content-Type: message/delivery-status

Action: failed
Diagnostic-Code: smtp; 550
 no such user
--a
Content-Type: message/rfc822

Message-ID: <1@shop.example>

Hi
--a--
";

const SIGNED: &str = "From: Löw, Ada <ada@customer.example>
Reply-To: bob@customer.example
Date: Tue, 05 Mar 2024 10:00:00 +0000
Content-Type: application/pkcs7-mime
Content-Transfer-Encoding: base64

BgkqhkiG9w0BBwGggCSABIELCi9wb3J0YWwvI2EAAA==
";

pub(crate) fn email_fuzz_targets() -> Vec<FuzzTarget> {
    let samples = [REPLY, HTML, BOUNCE, SIGNED];
    vec![new_fuzz_target("incoming-email", samples, frontdesk_courier::fuzz_incoming_email)]
}
